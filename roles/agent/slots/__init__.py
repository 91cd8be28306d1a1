"""An app server's two slots, and the revisions that run in them."""
