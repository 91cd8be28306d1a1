"""The host's part of an adoption, in which the kit takes over a site that was set up by hand."""
