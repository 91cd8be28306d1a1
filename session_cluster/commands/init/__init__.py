"""`session-cluster init`: writes the inventory and the settings of a new site."""
