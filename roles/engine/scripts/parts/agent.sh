# shellcheck shell=sh disable=SC2154
# Functions that call the agent (roles/agent/, the kit's Python code on the hosts). roles/engine/scripts.py finds the
# entry points that a script calls, and bundles their code into agent_program.

# Tests whether Python is installed with its full standard library. Testing for python3 is not enough, because the
# package python3-minimal provides it too. Only a full installation has pydoc3.
has_python() { [ -x /usr/bin/pydoc3 ]; }

# Runs an entry point of the agent. The program text includes the values of the script's variables. Python reads the
# text from standard input, because a command-line argument would expose those values in process lists.
call_agent() { printf '%s' "$agent_program" | $agent_python - "$1"; }

# Runs a read-only query of the agent. If the host lacks Python, prints a marker line instead. The control machine then
# executes the query's code locally, and accesses the host over SSH (roles/engine/without_python.py).
ask_agent() { if has_python; then call_agent "$1"; else echo "without_python $1"; fi; }
