package sessioncluster.probe;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpSession;
import java.lang.reflect.Proxy;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.util.ReflectionUtils;

/** Records what one request does with each attribute of its session. */
class WatchedRequest extends HttpServletRequestWrapper {

    private static class Use {
        Object value;
        // Checksums of the attribute's value when the request first read it, used to detect later changes. Null if the
        // request set the attribute before any read.
        Content read;
        boolean isSet;
        boolean isReplaced;
        String caller;

        String savedBy(Store store, Content now) {
            boolean isChanged = read == null || read.checksum() != now.checksum();
            if (isSet && (isChanged || isReplaced || !store.skipsUnchanged(value))) {
                return "set";
            }
            if (store.savesWhatIsRead()) {
                return "read";
            }
            return isChanged && store.savesChanges() ? "change" : "";
        }
    }

    private final Map<String, Use> uses = new LinkedHashMap<>();
    private final Map<HttpSession, HttpSession> sessions = new IdentityHashMap<>();
    private final Runnable afterLoading;

    WatchedRequest(HttpServletRequest request, Runnable afterLoading) {
        super(request);
        this.afterLoading = afterLoading;
    }

    @Override
    public HttpSession getSession() {
        return getSession(true);
    }

    @Override
    public synchronized HttpSession getSession(boolean create) {
        HttpSession session = super.getSession(create);
        if (session == null) {
            return null;
        }
        if (sessions.isEmpty()) {
            afterLoading.run();
        }
        return sessions.computeIfAbsent(session, this::watch);
    }

    private HttpSession watch(HttpSession session) {
        Class<?>[] types = {HttpSession.class};
        return (HttpSession) Proxy.newProxyInstance(getClass().getClassLoader(), types, (proxy, method, given) -> {
            switch (method.getName()) {
                case "equals" -> {
                    return proxy == given[0];
                }
                case "getAttribute" -> noteRead((String) given[0], session.getAttribute((String) given[0]));
                case "setAttribute" -> noteSet((String) given[0], given[1]);
                case "removeAttribute" -> noteSet((String) given[0], null);
                case "invalidate" -> uses.clear();
                default -> { }
            }
            return ReflectionUtils.invokeMethod(method, session, given);
        });
    }

    private synchronized void noteRead(String name, Object value) {
        if (!uses.containsKey(name)) {
            note(name, value).read = Content.ofAttribute(value);
        }
    }

    private synchronized void noteSet(String name, Object value) {
        boolean isSame = uses.containsKey(name) && uses.get(name).value == value;
        Use use = note(name, value);
        use.isSet = true;
        use.isReplaced |= !isSame;
    }

    private Use note(String name, Object value) {
        Use use = uses.computeIfAbsent(name, unused -> new Use());
        use.value = value;
        use.caller = OwnCode.caller(Stream.of(new Throwable().getStackTrace()));
        return use;
    }

    /** Returns one row per used attribute, whose columns are the fields of the Python class attributes.Use. */
    synchronized List<String> uses(String tag, Store store) {
        return uses.entrySet().stream().filter(entry -> entry.getValue().value != null).map(entry -> {
            Use use = entry.getValue();
            Content now = Content.ofAttribute(use.value);
            List<String> fault = store.faultOf(entry.getKey(), use.value);
            return Probe.row(
                tag, getMethod() + " " + getRequestURI(), entry.getKey(), use.value.getClass().getTypeName(),
                use.read == null ? "" : use.read.checksum(), now.checksum(),
                use.read == null ? "" : now.changedField(use.read),
                use.savedBy(store, now), use.caller, fault.get(0), fault.get(1), fault.get(2));
        }).toList();
    }
}
