package sessioncluster.library.memory;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.catalina.Container;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.requests.OpenRequests;

/** The sessions in Tomcat's memory, and what the library knows about their visitors, requests and logins. */
public final class TomcatSessions {

    public final Manager manager;
    public final Visitors visitors;
    public final OpenRequests requests;
    public final Logins logins;
    public final CopyContext copying;

    public TomcatSessions(Manager manager, Visitors visitors, OpenRequests requests, Logins logins, CopyContext copying) {
        this.manager = manager;
        this.visitors = visitors;
        this.requests = requests;
        this.logins = logins;
        this.copying = copying;
    }

    public StandardSession find(String id) throws IOException {
        return (StandardSession) manager.findSession(id);
    }

    public List<StandardSession> all() {
        return matching(session -> true);
    }

    public List<StandardSession> real() {
        return matching(session -> !visitors.isTest(session));
    }

    public List<StandardSession> matching(Predicate<StandardSession> condition) {
        return Arrays.stream(manager.findSessions()).map(StandardSession.class::cast).filter(condition).collect(Collectors.toList());
    }

    public ClassLoader classLoader() {
        return manager.getContext().getLoader().getClassLoader();
    }

    public Connector[] connectors() {
        return Container.getService(manager.getContext()).findConnectors();
    }

    /** Runs the task at shutdown, while the sessions still exist. Tasks run in the order of these calls. */
    public void beforeStop(Runnable task) {
        ((Lifecycle) manager).addLifecycleListener(event -> {
            if (Lifecycle.BEFORE_STOP_EVENT.equals(event.getType())) {
                task.run();
            }
        });
    }
}
