package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.isA;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ClassUtils;
import sessioncluster.library.redis.RepositoryCalls;
import sessioncluster.library.redis.RepositoryProxy;
import sessioncluster.library.slot.AppProperties;
import sessioncluster.library.slot.Description;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;
import sessioncluster.library.swap.MoveReceiver;
import sessioncluster.library.swap.RedisTransfers;

/** Inspects the app's beans and events, to hook into the web server and frameworks that store sessions or logins. */
public final class SpringHooks implements BeanPostProcessor, ApplicationListener<ApplicationEvent> {

    private static final String SHIRO = "org.apache.shiro.web.mgt.WebSecurityManager";
    private static final String SECURITY = "org.springframework.security.";

    private final Predicate<Object> isWebServer = isA("org.springframework.boot.web.server.WebServerFactory");
    private final Predicate<Object> isTomcat =
            isA("org.springframework.boot.web.embedded.tomcat.TomcatServletWebServerFactory")
                    .or(isA("org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory"));
    private final Predicate<Object> isReactive = isA("org.springframework.boot.web.reactive.server.ReactiveWebServerFactory")
            .or(isA("org.springframework.boot.web.server.reactive.ReactiveWebServerFactory"));
    private final Predicate<Object> isSpringSession = isA(RepositoryProxy.FILTER);
    private final Predicate<Object> isWebFluxSessions = isA("org.springframework.web.server.session.DefaultWebSessionManager");
    private final Predicate<Object> isReadiness = isA("org.springframework.boot.availability.ReadinessState");
    private final Predicate<Object> isShiro = isA(SHIRO);
    private final Predicate<Object> isRegistry = isA(SECURITY + "core.session.SessionRegistryImpl");
    private final Predicate<Object> limitsSessions = isA(SECURITY + "web.session.ConcurrentSessionFilter");
    private final Predicate<Object> hasClientsInMemory = isA(SECURITY + "oauth2.client.InMemoryOAuth2AuthorizedClientService");
    private final Predicate<Object> hasClientsInSession =
            isA(SECURITY + "oauth2.client.web.HttpSessionOAuth2AuthorizedClientRepository");

    private final JvmState jvm;
    private final Slot slot;
    private final ConfigurableApplicationContext context;
    private final ComponentFinder components;
    private volatile boolean hasWebServer;
    private volatile boolean hasRedisFilter;
    private volatile boolean areClientsInSession;
    private volatile BooleanSupplier hasNoWebFluxSessions = () -> false;
    private volatile Runnable atShutdown = () -> { };

    public SpringHooks(JvmState jvm, ConfigurableApplicationContext context) {
        this.jvm = jvm;
        slot = jvm.slot;
        this.context = context;
        components = new ComponentFinder(slot.description, context.getEnvironment());
    }

    /**
     * Installs the hook that fits the bean's type, if any. One hook adds a listener to the web server factory, and the
     * app's customizers could replace that listener. The hooks are therefore installed after initialization, when the
     * customizers have already run.
     */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (isWebServer.test(bean)) {
            inspectWebServer(bean);
        } else if (isSpringSession.test(bean)) {
            return hookIntoSpringSession(bean);
        } else if (isWebFluxSessions.test(bean)) {
            recordFrameworkCookie(() -> CookieSettings.ofWebFlux(bean));
            hasNoWebFluxSessions = ask(() -> OtherStores.ofWebFlux(bean));
        } else if (bean instanceof ScheduledAnnotationBeanPostProcessor && slot.hasSharedFolder()) {
            slot.install(Hook.JOBS, () -> jvm.jobs.addTo(bean, context));
        } else if (isShiro.test(bean)) {
            slot.attempt("ask Shiro where its sessions are", () -> inspectShiro(bean));
        } else {
            slot.install(Hook.SECURITY, () -> inspectSecurityBean(bean));
        }
        Tasks.attempt(Description.TASK, () -> components.meet(bean));
        return bean;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ContextClosedEvent && event.getSource() == context) {
            atShutdown.run();
        } else if (event instanceof ApplicationReadyEvent && hasWebServer) {
            jvm.threadReport.isReady = true;
            if (slot.description.hasRedisRepository() && !hasRedisFilter) {
                slot.reportBroken(Hook.REPOSITORY, "no filter of a known type uses a Redis repository of a known type");
            }
            Tasks.attempt(Description.TASK, () -> slot.description.setContainerCookie(CookieSettings.ofServletContainer(context)));
        } else if (event instanceof PayloadApplicationEvent && hasWebServer) {
            recordReadiness(((PayloadApplicationEvent<?>) event).getPayload());
        } else if (!hasWebServer && isOwnWebServerStart(event)) {
            inspectWebServer(event.getSource());
        }
    }

    /** Returns the filter that the app should use. */
    private Object hookIntoSpringSession(Object filter) {
        slot.report.hide("Spring Session keeps the sessions",
                ask(() -> OtherStores.ofRepository(RepositoryCalls.targetOf(RepositoryProxy.repositoryBeanOf(filter)))));
        jvm.testOrders.springSessionFilter = filter;
        // Read the cookie's name first, because the hooks below hide the cookie's serializer behind a proxy.
        recordFrameworkCookie(() -> CookieSettings.ofSpringSession(filter));
        Tasks.attempt(Description.TASK, () -> slot.description.setCookieScope(CookieSettings.scopeOfSpringSession(filter, context)));
        slot.install(Hook.REPOSITORY, () -> {
            Object repository = RepositoryCalls.targetOf(RepositoryProxy.repositoryBeanOf(filter));
            if (RepositoryCalls.supports(repository)) {
                hasRedisFilter = true;
                slot.install(Hook.MOVE, () -> prepareMoves(filter, repository));
                jvm.testOrders.springSessionFilter = RepositoryProxy.addTo(filter, slot, new AppProperties(context.getEnvironment()), jvm.prefixes);
            }
        });
        return jvm.testOrders.springSessionFilter;
    }

    private void prepareMoves(Object filter, Object repository) {
        // Only the profile `sticky` sets `slot.id()`. Its JVM gets here if the app enables Spring Session by itself.
        if (slot.moveOrderFile().isPresent() && slot.id().isEmpty()) {
            jvm.receiver = new MoveReceiver(slot, jvm.copying, filter, repository);
        }
        RedisTransfers.requireSupport(repository, jvm.copying);
    }

    /** Records Spring Boot's readiness state, which the app may change at any time. */
    private void recordReadiness(Object payload) {
        if (isReadiness.test(payload)) {
            slot.description.setReady(payload.toString().equals("ACCEPTING_TRAFFIC"));
        }
    }

    /**
     * Returns whether the event is the start of this context's web server. This is the fallback for detecting a web
     * server whose factory is not a bean. The event is matched by its class name, because Boot 4 has moved the class to
     * another package.
     */
    private boolean isOwnWebServerStart(ApplicationEvent event) {
        return event.getClass().getName().endsWith("WebServerInitializedEvent")
                && ClassUtils.hasMethod(context.getClass(), "getWebServer");
    }

    private void inspectWebServer(Object server) {
        hasWebServer = true;
        components.meetWebServer(server);
        if (!jvm.claimWebServer()) {
            slot.report.hide("the app has several web servers");
        } else if (!isTomcat.test(server)) {
            slot.report.hide("the app uses " + ClassUtils.getShortName(server.getClass()), watchSessionsOf(server));
            slot.requireLoaded(0);
        } else if (!slot.attempt(Hook.TOMCAT, Hook.TOMCAT.task, () -> hookInto(server))) {
            slot.requireLoaded(0);
        }
    }

    /** Returns a test of whether a web server other than Tomcat for servlets has no visitor's session in memory. */
    private BooleanSupplier watchSessionsOf(Object server) {
        if (isReactive.test(server)) {
            return () -> hasNoWebFluxSessions.getAsBoolean();
        }
        return ask(() -> ServletSessionWatch.addTo(server)::hasSeenNoVisitor);
    }

    /** Returns the test of whether a store has no session in memory. After a failure, the store may always have some. */
    private static BooleanSupplier ask(Callable<BooleanSupplier> store) {
        BooleanSupplier[] hasNone = {() -> false};
        Tasks.attempt("find out where the sessions are", () -> hasNone[0] = store.call());
        return hasNone[0];
    }

    private void hookInto(Object tomcatFactory) throws ReflectiveOperationException {
        TomcatHooks hooks = new TomcatHooks(jvm, new AppProperties(context.getEnvironment()));
        hooks.addTo(tomcatFactory);
        atShutdown = hooks::beginShutdown;
    }

    private void inspectShiro(Object securityManager) throws ReflectiveOperationException {
        Method usesTomcat = Class.forName(SHIRO).getMethod("isHttpSessionMode");
        if (!(Boolean) usesTomcat.invoke(securityManager)) {
            slot.report.hide("Shiro keeps the sessions");
            slot.description.setStore("Shiro");
            recordFrameworkCookie(() -> CookieSettings.ofShiro(securityManager));
        }
    }

    /**
     * Records the name of the session cookie of Spring Session, WebFlux or Shiro. If no name were recorded, the kit
     * would assume the servlet container's cookie, which this app doesn't use. So "" (unknown) is recorded first, in
     * case the lookup fails.
     */
    private void recordFrameworkCookie(Supplier<String> name) {
        slot.description.setLibraryCookie("");
        Tasks.attempt(Description.TASK, () -> slot.description.setLibraryCookie(name.get()));
    }

    private void inspectSecurityBean(Object bean) {
        if (isRegistry.test(bean)) {
            jvm.logins.addRegistry(bean);
        } else if (limitsSessions.test(bean)) {
            // The default registry is not a bean, so read it from the filter.
            inspectSecurityBean(Types.field(bean, "sessionRegistry"));
        } else if (hasClientsInSession.test(bean)) {
            // The OAuth2 tokens are stored in the sessions, so moving the sessions to another JVM loses no tokens.
            // Spring Boot still creates an unused in-memory token service. The flag makes the next branch ignore it.
            areClientsInSession = true;
            jvm.tokenService = Optional.empty();
        } else if (hasClientsInMemory.test(bean) && !areClientsInSession) {
            jvm.tokenService = Optional.of(bean);
        }
    }
}
