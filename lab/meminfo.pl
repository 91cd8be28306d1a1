# Writes the container's memory to /run/meminfo, twice a second. lxcfs would do the same, but it needs
# system calls that Docker forbids.
use strict;
use warnings;

sub content { local (@ARGV, $/) = @_; return scalar <> }

my $is_v1 = -d '/sys/fs/cgroup/memory';
my $controller = $is_v1 ? 'memory' : '';
my ($group) = content('/proc/1/cgroup') =~ m{^\d+:$controller:(.*?)(?:/init.scope)?$}m;
my $folder = "/sys/fs/cgroup/$controller$group";
open my $file, '>', '/run/meminfo' or die "/run/meminfo: $!\n";

sub update {
    my %bytes = split ' ', content("$folder/memory.stat");
    my $total = $is_v1 ? $bytes{hierarchical_memory_limit} : content("$folder/memory.max");
    my ($used, $cached, $shared) = @bytes{ $is_v1 ? qw(total_rss total_cache total_shmem) : qw(anon file shmem) };
    my @values = ($total, $total - $used - $cached, $total - $used - $shared, $cached, 0, 0);
    # Lines of a fixed length, because the mounted file can only be overwritten.
    sysseek $file, 0, 0;
    syswrite $file, join '', map { sprintf "%-16s%10d kB\n", "$_:", shift(@values) / 1024 }
        qw(MemTotal MemFree MemAvailable Cached SwapTotal SwapFree);
}

update();
exit if fork;
select undef, undef, undef, 0.5 while update();
