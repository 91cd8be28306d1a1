"""The site that was set up by hand, while the kit takes its place."""
