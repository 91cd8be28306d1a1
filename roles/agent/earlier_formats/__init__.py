"""Reads and converts what previous kit versions have left on a host.

The layouts of that state are numbered, and called formats (roles/engine/version.py). Only this
package knows the old ones:

first_version.py      version 0.1.0, which had no revisions
single_unit.py        formats 1 and 2: one unit, with a main JVM and possibly a draining JVM
into_slots.py         moves the running JVMs from that single unit into the blue and green units
in_slots/             revisions of those formats, and JVMs whose library states no protocol
old_static_files.py   folders of static files without a list of their own files

Where an old format merely lacks a field or a file, the code that reads the state allows for the
gap. tests/unit/stored/ opens a sample of each format.
"""
