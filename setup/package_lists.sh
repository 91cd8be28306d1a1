#!/bin/sh
# Refreshes this machine's package lists as on the kit's hosts, in the folder roles: package_lists.sh SECONDS
. engine/scripts/parts/common.sh
. system/scripts/parts/package_lists.sh
refresh_package_lists "$1"
