"""The commands. A large one has a folder here, and a small one has a file."""
