"""Test visitors who follow the journey."""
