"""What is old in a current slot. The slots call these modules, which import nothing of them."""
