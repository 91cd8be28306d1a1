"""What the commands do: a folder for each large one, and a file for each small one."""
