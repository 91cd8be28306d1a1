package sessioncluster.library.hooks;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.catalina.Manager;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.Heap;
import sessioncluster.library.jobs.Jobs;
import sessioncluster.library.memory.Logins;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.redis.IdPrefixes;
import sessioncluster.library.requests.OpenRequests;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.slot.ThreadReport;
import sessioncluster.library.swap.MoveReceiver;
import sessioncluster.library.swap.Swap;

/** The objects that exist once per JVM, whatever the number of application contexts. The hooks connect them. */
public final class JvmState {

    public final Slot slot;
    public final CopyContext copying;
    final IdPrefixes prefixes;
    final Jobs jobs;
    final Visitors visitors = new Visitors();
    final OpenRequests requests = new OpenRequests();
    final Logins logins = new Logins();
    final TestOrders testOrders = new TestOrders(this);
    final ThreadReport threadReport = new ThreadReport();
    // The objects that move sessions into or out of Redis. At most one is set: `swap` if this JVM keeps its sessions in
    // memory, or `receiver` if it uses Spring Session.
    volatile Swap swap;
    volatile MoveReceiver receiver;
    // The bean that keeps OAuth2 tokens in memory outside the sessions, where a move or a restart would lose them.
    volatile Optional<Object> tokenService = Optional.empty();
    private final AtomicBoolean hasWebServer = new AtomicBoolean();

    public JvmState(Map<String, String> variables, Heap heap) {
        slot = new Slot(variables);
        jobs = new Jobs(slot);
        copying = new CopyContext(heap);
        prefixes = new IdPrefixes(slot.moveOrderFile().map(order -> Path.of(order + ".prefixes")));
        slot.runtimeFolder().ifPresent(folder -> threadReport.start(Path.of(folder + ".suspect"), folder.resolve("threads")));
    }

    /** Returns why this app's sessions must not move to another JVM, or empty if they may move. */
    Optional<String> reasonToStay() {
        return tokenService.map(service -> "the app keeps OAuth2 tokens in memory, outside the sessions. "
                + "Define an HttpSessionOAuth2AuthorizedClientRepository or JdbcOAuth2AuthorizedClientService bean");
    }

    TomcatSessions sessionsOf(Manager manager) {
        return new TomcatSessions(manager, visitors, requests, logins, copying);
    }

    /**
     * Registers an embedded web server, and returns true if it is the app's first. The library supports only one web
     * server, because a slot has only one file for its session counts and one file for its saved sessions.
     */
    boolean claimWebServer() {
        return !hasWebServer.getAndSet(true);
    }
}
