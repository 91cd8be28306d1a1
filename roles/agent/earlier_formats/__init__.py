"""Reads and converts what earlier versions of the kit have left on a host.

first_version.py   the state of version 0.1.0, which had no revisions
single_unit.py     formats 1 and 2: one unit, with a main JVM and perhaps an older one
into_slots.py      moves those JVMs into slots, without a restart
perl_hold.py       the hold service of format 3

A reader stays with today's code if an earlier format only lacks a field or a file. So do these:

roles/agent/slots/counts.py                        the report of a JVM with an earlier library
roles/app/env_file.py                              the escapes in an adopted `.env`
session_cluster/shared/cluster/validation.py       the settings that `journey` has replaced
session_cluster/shared/startup/operator_files.py   imports in copies of group_data/all.py
"""
