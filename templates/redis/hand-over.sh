#!/bin/sh
# Made by the deploy. If this host is the Redis primary, makes another host the primary without losing a write.
# shellcheck disable=SC1083
exec {{ python }} "{{ redis_program }}" services.hand_over
