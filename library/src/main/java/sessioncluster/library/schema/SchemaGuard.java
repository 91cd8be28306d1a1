package sessioncluster.library.schema;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Fails the start of an app that would drop the tables of a persistent database, unless the operator has accepted that.
 *
 * <p>The guard reads the properties just before Spring creates the first bean that can reach a database. That is after
 * &#64;PropertySource and the post-processors that add or decrypt properties. It never happens in a context without
 * such beans, like Spring Cloud's bootstrap context, which lacks the config server's values.
 */
public final class SchemaGuard implements InstantiationAwareBeanPostProcessor {

    private final ConfigurableApplicationContext context;
    private final ConfigurableListableBeanFactory beans;
    private final Allowance allowance;
    private final List<Class<?>> dataSources;
    private final List<Class<?>> jpaFactories;
    private final List<Class<?>> jpa;
    private final List<Class<?>> liquibase;
    private final List<Class<?>> scripts;
    private boolean hasReadProperties;
    // The properties may have drops without naming a persistent database. The DataSource then decides.
    private List<Drop> undecided = List.of();

    public SchemaGuard(ConfigurableApplicationContext context, Map<String, String> variables) {
        this.context = context;
        beans = context.getBeanFactory();
        allowance = new Allowance(variables);
        String jpaFactory = "org.springframework.orm.jpa.AbstractEntityManagerFactoryBean";
        dataSources = present("javax.sql.DataSource");
        jpaFactories = present(jpaFactory);
        jpa = present(jpaFactory, "org.hibernate.SessionFactory");
        liquibase = present("liquibase.integration.spring.SpringLiquibase");
        scripts = present("org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer");
    }

    @Override
    public Object postProcessBeforeInstantiation(Class<?> type, String name) {
        if (isAny(dataSources, type) || isAny(jpa, type) || isAny(liquibase, type) || isAny(scripts, type)) {
            guard(this::checkProperties);
        }
        return null;
    }

    /** An EntityManagerFactory has its final properties now, and Hibernate hasn't started yet. */
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (isAny(jpaFactories, bean.getClass())) {
            guard(() -> checkFactory(bean, name));
        }
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (isAny(dataSources, bean.getClass())) {
            guard(() -> checkDataSource(bean, name));
        }
        return bean;
    }

    private synchronized void guard(Tasks.Task check) {
        allowance.enforce();
        try {
            check.run();
        } catch (Exception | LinkageError | StackOverflowError failure) {
            allowance.judgeFailure(failure);
        }
        allowance.enforce();
    }

    private void checkProperties() throws IOException {
        if (hasReadProperties) {
            return;
        }
        hasReadProperties = true;
        SpringSettings spring = new SpringSettings(context.getEnvironment());
        List<Drop> drops = new ArrayList<>();
        if (hasBean(jpa)) {
            drops.addAll(JpaDrops.inProperties(spring, context.getClassLoader()));
        }
        String dropFirst = "spring.liquibase.drop-first";
        if (hasBean(liquibase) && spring.value(dropFirst, Boolean.class).orElse(false)) {
            drops.add(Drop.byLiquibase(spring.get(dropFirst).orElseThrow()));
        }
        if (hasBean(scripts)) {
            drops.addAll(ScriptDrops.in(spring, context));
        }
        if (!drops.isEmpty() && Databases.isPersistentIn(spring)) {
            allowance.judge(drops);
        } else {
            undecided = drops;
        }
    }

    private void checkDataSource(Object dataSource, String name) {
        if (!undecided.isEmpty() && isMainDataSource(name) && Databases.isPersistent(dataSource)) {
            allowance.judge(undecided);
        }
    }

    /** Spring Boot applies its properties only to the only or the primary DataSource. */
    private boolean isMainDataSource(String name) {
        return beans.getBeanNamesForType(dataSources.get(0), true, false).length <= 1
                || (beans.containsBeanDefinition(name) && beans.getBeanDefinition(name).isPrimary());
    }

    private void checkFactory(Object factory, String name) throws IOException {
        List<Drop> drops = JpaDrops.inFactory(name, (Map<?, ?>) Types.call(factory, "getJpaPropertyMap"), context.getClassLoader());
        if (!drops.isEmpty() && Databases.isPersistent(Types.call(factory, "getDataSource"))) {
            allowance.judge(drops);
        }
    }

    private boolean hasBean(List<Class<?>> types) {
        return types.stream().anyMatch(type -> beans.getBeanNamesForType(type, true, false).length > 0);
    }

    private List<Class<?>> present(String... names) {
        ClassLoader classes = context.getClassLoader();
        return Stream.of(names).filter(name -> ClassUtils.isPresent(name, classes))
                .map(name -> ClassUtils.resolveClassName(name, classes)).collect(Collectors.toList());
    }

    private static boolean isAny(List<Class<?>> types, Class<?> type) {
        return types.stream().anyMatch(each -> each.isAssignableFrom(type));
    }
}
