"""Settings of the lab, the local test cluster whose hosts share one machine's processors."""

# Use only the C1 compiler, which halves the CPU time that a JVM needs to start. This option suits
# only the lab. On a VM with its own processors, the option makes the app slower once the JVM has
# warmed up.
app_java_opts = "-XX:TieredStopAtLevel=1"

# Some tests connect directly to ports that the firewall opens only to the cluster's own hosts, so
# turn the firewall off. The firewall tests override this setting.
firewall = "off"

# Don't monitor errors after the cutover. The tests of that feature override this setting.
watch_seconds = 0
