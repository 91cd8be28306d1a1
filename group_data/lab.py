"""Settings of the lab, whose hosts share one machine's processors."""

# Compiling only once halves the CPU time that a JVM needs to start. On a VM with its own
# processors, a JVM without this option is faster after the first minutes.
app_java_opts = "-XX:TieredStopAtLevel=1"

# Tests connect to these hosts' ports from this machine, which is not a load balancer. The firewall
# tests switch it on.
firewall = "off"

# The tests of the watch switch it on.
watch_seconds = 0
