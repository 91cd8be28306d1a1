"""Takes over a site that was set up by hand: its app, and its nginx files."""
