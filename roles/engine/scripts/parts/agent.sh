# shellcheck shell=sh disable=SC2154
# Calls the agent (roles/agent/). Python puts each entry point that a script names into agent_program.

# python3-minimal has the command, but lacks pydoc and much of the library.
has_python() { [ -x /usr/bin/pydoc3 ]; }

# Through standard input, so that no process list shows the variables.
call_agent() { printf '%s' "$agent_program" | $agent_python - "$1"; }

# Without Python, the control machine answers the query (without_python.py).
ask_agent() { if has_python; then call_agent "$1"; else echo "without_python $1"; fi; }
