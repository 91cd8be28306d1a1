package sessioncluster.library.hooks;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.catalina.Container;
import org.apache.catalina.Context;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.LifecycleEvent;
import org.apache.catalina.LifecycleListener;
import org.apache.catalina.LifecycleState;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.util.SessionConfig;
import sessioncluster.library.handover.Handover;
import sessioncluster.library.handover.ReplicatedSessions;
import sessioncluster.library.memory.InspectionPoller;
import sessioncluster.library.memory.SavedSessions;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.requests.EventStreams;
import sessioncluster.library.slot.AppProperties;
import sessioncluster.library.slot.Description;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.swap.Swap;

/** Sets up Tomcat while it starts, before Spring Boot opens the port. */
final class TomcatHooks implements LifecycleListener {

    private static final String ACCEPT_COUNT = "acceptCount";
    private static final String TOMCATS_ACCEPT_COUNT = "100";
    // A large backlog, because all requests that nginx has delayed during a restart arrive at once.
    private static final String OUR_ACCEPT_COUNT = "4096";

    private final JvmState jvm;
    private final Slot slot;
    private final AppProperties properties;
    private final EventStreams streams = new EventStreams(System::nanoTime);
    private long loaded;
    private volatile Handover handover;

    TomcatHooks(JvmState jvm, AppProperties properties) {
        this.jvm = jvm;
        slot = jvm.slot;
        this.properties = properties;
    }

    /** Adds this listener to the web server factory, by reflection because the factory's class has moved in Boot 4. */
    void addTo(Object factory) throws ReflectiveOperationException {
        Object listeners = new LifecycleListener[] {this};
        factory.getClass().getMethod("addContextLifecycleListeners", LifecycleListener[].class).invoke(factory, listeners);
    }

    void beginShutdown() {
        Tasks.attempt(EventStreams.TASK, streams::beginShutdown);
        if (jvm.receiver != null) {
            Tasks.attempt("wait for forwarded requests", jvm.receiver.gate::close);
        }
        if (slot.sessionFolder().isPresent()) {
            Tasks.attempt("note the singletons", jvm.copying.singletons::update);
        }
    }

    @Override
    public void lifecycleEvent(LifecycleEvent event) {
        Context context = (Context) event.getLifecycle();
        if (Lifecycle.BEFORE_START_EVENT.equals(event.getType())) {
            slot.install(Hook.ACCEPT_COUNT, () -> raiseAcceptCount(context));
            slot.install(Hook.BUFFERING, NginxBuffering::enable);
            slot.attempt(Hook.TOMCAT, "watch requests", () -> watchRequests(context));
            slot.sessionFolder().ifPresent(folder -> Tasks.attempt("find saved sessions", () -> SavedSessions.setAside(folder)));
            slot.attempt(Hook.TOMCAT, "wait for the start", () -> beforePortOpens(context, () -> {
                Tasks.attempt(Description.TASK, () -> slot.description.setContainerCookie(SessionConfig.getSessionCookieName(context)));
                slot.attempt(Hook.TOMCAT, "count Tomcat's sessions", () -> manageSessions(context.getManager()));
                slot.requireLoaded(loaded);
                if (jvm.receiver != null) {
                    slot.install(Hook.MOVE, () -> jvm.receiver.start(jvm.sessionsOf(context.getManager()), jvm.prefixes));
                }
            }));
        }
    }

    /** Runs the task just before the port opens. Only then has Spring created the beans that sessions refer to. */
    private static void beforePortOpens(Context context, Runnable task) {
        AtomicBoolean isDone = new AtomicBoolean();
        for (Connector connector : Container.getService(context).findConnectors()) {
            connector.addLifecycleListener(event -> {
                if (Lifecycle.BEFORE_START_EVENT.equals(event.getType()) && !isDone.getAndSet(true)) {
                    task.run();
                }
            });
        }
    }

    private void raiseAcceptCount(Context context) {
        for (Connector connector : Container.getService(context).findConnectors()) {
            boolean isDefault = TOMCATS_ACCEPT_COUNT.equals(String.valueOf(connector.getProperty(ACCEPT_COUNT)));
            if (isDefault && !properties.setsAcceptCount()) {
                connector.setProperty(ACCEPT_COUNT, OUR_ACCEPT_COUNT);
            }
        }
    }

    private void watchRequests(Context context) {
        UnknownStoreDetector cookies = new UnknownStoreDetector(context, jvm.copying);
        new AroundRequest(jvm, this::shared, (request, response) -> {
            jvm.visitors.noteIfTest(request);
            if (request.isAsync()) {
                streams.add(request, response);
            } else if (jvm.testOrders.springSessionFilter == null) {
                cookies.inspect(response);
            }
        }).putFirstIn(Container.getService(context).getContainer());
        slot.report.hideWhile(cookies::reason, cookies::hasNoneInMemory);
        Tasks.everySecond(EventStreams.TASK, streams::inspect);
    }

    private void manageSessions(Manager appManager) throws IOException {
        // Manage only the sessions of Tomcat's StandardManager. Even a subclass is excluded, because a subclass may
        // store its sessions somewhere other than in memory.
        if (appManager.getClass() != StandardManager.class) {
            slot.report.hide(appManager.getClass().getName() + " keeps the sessions");
            slot.description.setStore(appManager.getClass().getName());
            return;
        }
        StandardManager manager = (StandardManager) appManager;
        TomcatSessions tomcat = jvm.sessionsOf(manager);
        if (jvm.testOrders.springSessionFilter == null) {
            slot.install(Hook.HANDOVER, Handover::requireSupport);
        }
        slot.id().ifPresent(manager.getSessionIdGenerator()::setJvmRoute);
        boolean saves = slot.sessionFolder().isPresent() && properties.allowsSaving();
        tomcat.beforeStop(() -> jvm.visitors.dropTests(manager));
        // A swap to Redis inspects the sessions even if saving is off.
        boolean inspects = slot.sessionFolder().isPresent() && slot.runtimeFolder().isPresent();
        if (saves || inspects) {
            jvm.requests.trackSessionsOf(manager);
        }
        // Set up Handover before SavedSessions, because Tomcat calls shutdown listeners in the order of registration.
        // At shutdown, Handover must first remove the sessions that it has moved to the server's other JVM.
        // SavedSessions then writes only the remaining sessions to disk.
        if (saves && slot.orderFile().isPresent()) {
            handover = new Handover(tomcat, slot, streams);
            handover.start();
        }
        if (saves && slot.moveOrderFile().isPresent()) {
            jvm.swap = new Swap(tomcat, slot);
            jvm.swap.start();
        }
        slot.sessionFolder().map(folder -> new SavedSessions(tomcat, slot, folder)).ifPresent(saved -> {
            loaded = saved.load();
            if (saves) {
                saved.saveAtShutdown();
            }
        });
        jvm.logins.registerAllOf(manager);
        if (inspects) {
            new InspectionPoller(tomcat, this::tokenLine, slot.runtimeFolder().get())
                    .start(jvm.swap == null ? () -> { } : jvm.swap::wakeIfOrdered);
            slot.description.addFlag("inspects");
        }
        slot.report.show(() -> reportLines(manager, saves));
    }

    /**
     * Returns the session counts, formatted for the report file that the kit reads. Returns an empty Optional once
     * Tomcat begins to stop. The shutdown removes the saved sessions from the manager, so the counts would be too low.
     */
    private Optional<String> reportLines(StandardManager manager, boolean saves) {
        String lines = "loaded " + loaded + "\nlive " + manager.getActiveSessions() + "\nexpired " + manager.getExpiredSessions()
                + "\n" + (saves ? "saves 1\n" : "") + testLine() + handoverLines(manager);
        return manager.getState() == LifecycleState.STARTED ? Optional.of(lines) : Optional.empty();
    }

    private String testLine() {
        return jvm.visitors.tests() == 0 ? "" : "tests " + jvm.visitors.tests() + "\n";
    }

    /** Without this line, the kit assumes that every session has tokens if the report says that they must stay. */
    private String tokenLine() {
        StringBuilder line = new StringBuilder();
        jvm.tokenService.ifPresent(service ->
                Tasks.attempt("count the OAuth2 tokens", () -> line.append("tokens " + OAuth2Tokens.countOwners(service) + "\n")));
        return line.toString();
    }

    private String handoverLines(Manager manager) {
        if (handover == null) {
            return "";
        }
        String ability = jvm.reasonToStay().map(reason -> "stays " + reason).orElse(jvm.swap == null ? "handover 2" : "handover 2\ngives 1");
        return "visitors " + jvm.visitors.count(manager) + "\n" + ability + "\n";
    }

    private ReplicatedSessions shared() {
        return handover == null ? null : handover.sessions();
    }
}
