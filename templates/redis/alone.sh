#!/bin/sh
# Made by the deploy. Sentinel runs this script for its events, and {{ redis_service_unit }} acts on them.
echo "$1" >"{{ sighting_pipe }}"
