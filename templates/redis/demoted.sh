#!/bin/sh
# Made by the deploy. Sentinel runs this script after a failover, and {{ redis_service_unit }} acts on it.
echo "$@" >"{{ failover_pipe }}"
