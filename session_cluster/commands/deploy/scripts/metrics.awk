# Converts the facts of a host to metrics. Drift follows session_cluster/commands/status/rows.py.

function metric(name, help, value, role) {
    if (value == "") return
    name = "session_cluster_" name
    if (!(name in lines)) lines[name] = "# HELP " name " " help "\n# TYPE " name " gauge"
    lines[name] = lines[name] "\n" name "{app=\"" app "\",site=\"" site "\"" (role ? ",role=\"" role "\"" : "") "} " value
}

function service(role, is_up, has_drift, sessions) {
    metric("up", "1 if the service is healthy.", is_up && !down[role], role)
    metric("degraded", "1 if some visitors get errors, or a slot keeps crashing.", degraded[role] + 0, role)
    has_drift = has_drift || (fact["firewall_files"] != "" && !fact["firewall_loaded"])
    metric("drift", "1 if the host differs from its last deploy.", has_drift, role)
    metric("sessions", "Sessions in Redis, or in the memory of an app server.", sessions, role)
    metric("certificate_expiry_timestamp_seconds", "The end of the certificate.", fact[role "_expiry"], role)
}

{ fact[$1] = $2 "" }
$1 == "symptom" { if ($2 == "down") down[$3] = 1; else degraded[$3] = 1 }
$1 == "symptom" && $4 == "evicts" { evicts = 1 }
$1 == "warning" { warnings++ }
$1 == "upstream" { servers++; in_rotation += $3 == "up" }
$1 ~ /^info_slave[0-9]/ && /state=online/ { online++ }

END {
    metric("written_timestamp_seconds", "When these metrics were written.", fact["now"])
    metric("warnings", "A disk is filling, Java was replaced, or the host has repaired something.", warnings + 0)
    for (n = split(needed_roles, needed); n; n--) metric("role_needed", "1 for each role of the site.", 1, needed[n])
    if (roles ~ /lb/) {
        service("lb", fact["nginx"] == "active" && fact["site_enabled"],
            fact["lb_installed"] != fact["lb_loaded"] || (virtual_ip && fact["keepalived"] != "runs"))
        metric("servers", "App servers in the upstream.", servers + 0)
        metric("servers_in_rotation", "App servers that are not marked down.", in_rotation + 0)
    }
    if (roles ~ /app/)
        service("app", fact["answered"] == "200",
            fact["fingerprint"] != fact["healthy"] || fact["exposed"] || fact["whole"] != fact["release"] ||
                (fact["active"] == "active" && !fact["fresh"]),
            fact["profile"] == "clustered" ? "" : fact["sessions_in_memory"])
    if (roles ~ /redis/) {
        is_primary = fact["info_role"] == "master"
        service("redis", fact["redis_answers"] && fact["sentinel_primary"] != "-",
            fact["redis"] != fact["redis_files"] || fact["redis_room"] == "stopped" || fact["rotates_passwords"],
            is_primary ? fact["sessions_in_redis"] : "")
        metric("redis_accepts_writes", "1 on a primary that does.", fact["redis_accepts_writes"] != "")
        metric("redis_memory_bytes", "The memory that Redis uses.", fact["info_used_memory"])
        metric("redis_memory_limit_bytes", "Above this, Redis evicts sessions.", fact["info_maxmemory"])
        metric("redis_evicting", "1 if Redis has recently evicted sessions: raise redis_memory_percent.", evicts + 0)
        metric("redis_replicas", "Replicas that follow this primary.", is_primary ? online + 0 : "")
        metric("redis_replicas_expected", "Replicas in the inventory.", replicas)
    }
    if (backup_hours != "") {
        metric("backup_timestamp_seconds", "The last backup; 0 is none.", fact["backup_time"] ? fact["backup_time"] : 0)
        metric("backup_max_age_seconds", "When a backup is overdue; 0 is never.", 3600 * backup_hours)
        metric("backup_failed", "1 if the last backup or its test failed.", fact["backup_error"] != "")
    }
    for (name in lines) print lines[name]
}
