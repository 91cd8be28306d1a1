"""Settings of the lab, the local test cluster whose hosts share one machine's processors."""

# Using only the C1 compiler halves the CPU time that a JVM needs to start. The option isn't a
# general default: on a VM with its own processors, the app is faster without it after the first
# minutes.
app_java_opts = "-XX:TieredStopAtLevel=1"

# A firewall would block the tests that connect directly to the hosts' ports, because this machine
# is not a load balancer. The firewall tests override this setting.
firewall = "off"

# Don't monitor errors after the cutover. The tests of that feature override this setting.
watch_seconds = 0
