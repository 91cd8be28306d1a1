"""Lets only the site's visitors and hosts reach its ports."""
