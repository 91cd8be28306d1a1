package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.servlet.http.HttpServlet;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import javax.servlet.http.HttpSession;
import org.apache.catalina.Context;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.Wrapper;
import org.apache.catalina.startup.Tomcat;
import org.apache.catalina.valves.RemoteIpValve;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** A real Tomcat on loopback, with a slot's files in a folder. */
final class App implements AutoCloseable {

    interface Page {
        void serve(HttpServletRequest request, HttpServletResponse response) throws IOException;
    }

    final Tomcat tomcat = new Tomcat();
    final Context context;
    final Map<String, String> variables = new HashMap<>();
    final Map<String, Object> properties = new HashMap<>();
    final GenericApplicationContext beans = new GenericApplicationContext();
    volatile long freeHeap = Long.MAX_VALUE;

    private final Path folder;

    App(Path folder) {
        this.folder = folder;
        tomcat.setBaseDir(folder.resolve("tomcat").toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.getConnector().setThrowOnFailure(true);
        tomcat.getEngine().getPipeline().addValve(new RemoteIpValve());
        beans.refresh();
        context = tomcat.addContext("", null);
        variables.put("SLOT_ID", "blue1");
        variables.put("SLOT_REPORT", folder.resolve("report").toString());
        variables.put("SERVER_SERVLET_SESSION_STOREDIR", folder.toString());
    }

    App serving(Page page) {
        Wrapper servlet = Tomcat.addServlet(context, "page", new HttpServlet() {
            private static final long serialVersionUID = 1;

            @Override
            protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
                page.serve(request, response);
            }
        });
        servlet.setAsyncSupported(true);
        context.addServletMappingDecoded("/", "page");
        return this;
    }

    App startWithLibrary() throws LifecycleException {
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("operator", properties));
        ConfigurationPropertySources.attach(environment);
        Slot slot = new Slot(variables, new Heap(() -> freeHeap));
        slot.code.add(App.class);
        slot.singletons.add(beans);
        context.addLifecycleListener(new TomcatHooks(slot, new AppProperties(environment)));
        tomcat.start();
        return this;
    }

    <T> T bean(String name, T bean) {
        beans.getBeanFactory().registerSingleton(name, bean);
        return bean;
    }

    String url() {
        return "http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + "/";
    }

    HttpSession sessionWith(Object value) {
        HttpSession session = context.getManager().createSession(null).getSession();
        session.setAttribute("value", value);
        return session;
    }

    HttpSession session(String id) throws IOException {
        return context.getManager().findSession(id).getSession();
    }

    String read(String file) throws IOException {
        return Files.readString(folder.resolve(file));
    }

    void awaitReport(String text) throws Exception {
        await(() -> read("report").equals(text));
    }

    static void await(Callable<Boolean> condition) throws Exception {
        for (int tries = 0; !condition.call(); tries++) {
            if (tries == 1500) {
                throw new AssertionError("The condition is still false after 30 s");
            }
            Thread.sleep(20);
        }
    }

    @Override
    public void close() throws LifecycleException {
        tomcat.stop();
        tomcat.destroy();
    }
}
