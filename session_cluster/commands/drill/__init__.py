"""`drill`: causes failures on a staging site."""
