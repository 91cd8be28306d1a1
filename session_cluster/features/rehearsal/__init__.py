"""Tests a release with copies of live sessions."""
