package sessioncluster.library.hooks;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.context.annotation.Profile;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.support.ResourcePropertySource;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.StringUtils;

/** Finds the profiles that the app would run with by itself, and that the kit's default profile has turned off. */
final class DefaultProfile {

    private static final String DEFAULT = "default";
    private static final String KIT_VARIABLE = "SPRING_PROFILES_ACTIVE";
    private static final String VARIABLES = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    private static final String PROFILE = Profile.class.getName();

    private final ConfigurableApplicationContext context;
    private final ConfigurableEnvironment environment;
    private final List<String> active;
    private final List<String> activeAndDefault;

    DefaultProfile(ConfigurableApplicationContext context) {
        this.context = context;
        environment = context.getEnvironment();
        active = List.of(environment.getActiveProfiles());
        activeAndDefault = new ArrayList<>(active);
        activeAndDefault.add(DEFAULT);
    }

    /** Returns all of the app's own profiles if one of them is turned off, and otherwise none. */
    List<String> displaced() {
        List<String> own = ownProfiles();
        return own.stream().anyMatch(this::isTurnedOff) ? own : List.of();
    }

    private boolean isTurnedOff(String profile) {
        if (active.contains(profile) || profile.contains("${")) {
            return false;
        }
        // Every app has the profile `default`, but few use it.
        return !profile.equals(DEFAULT) || hasFilesForDefault() || hasBeansForDefault();
    }

    private List<String> ownProfiles() {
        MutablePropertySources sources = sourcesWithoutKit();
        Binder binder = new Binder(ConfigurationPropertySources.from(sources), new PropertySourcesPlaceholdersResolver(sources));
        List<String> named = binder.bind("spring.profiles.active", Bindable.listOf(String.class)).orElse(List.of());
        List<String> included = binder.bind("spring.profiles.include", Bindable.listOf(String.class)).orElse(List.of());
        return named.isEmpty() && included.isEmpty() ? List.of(environment.getDefaultProfiles()) : named;
    }

    private MutablePropertySources sourcesWithoutKit() {
        MutablePropertySources sources = new MutablePropertySources();
        environment.getPropertySources().stream()
                // The attached source is a view of all others. The files of @PropertySource come too late to choose profiles.
                .filter(each -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(each))
                .filter(each -> !(each instanceof ResourcePropertySource))
                .forEach(sources::addLast);
        Map<String, Object> variables = new HashMap<>(environment.getSystemEnvironment());
        variables.remove(KIT_VARIABLE);
        sources.replace(VARIABLES, new SystemEnvironmentPropertySource(VARIABLES, variables));
        return sources;
    }

    private boolean hasFilesForDefault() {
        Set<String> further = sourcesLoadedFor(activeAndDefault);
        further.removeIf(environment.getPropertySources()::contains);
        // The app's code may have changed where Spring looks, so make sure that the profile is the cause.
        return !further.isEmpty() && !sourcesLoadedFor(active).containsAll(further);
    }

    /** Lets Spring Boot load the app's files and imports into a scratch environment, and returns the sources' names. */
    private Set<String> sourcesLoadedFor(List<String> profiles) {
        StandardEnvironment scratch = new StandardEnvironment();
        Stream.of("commandLineArgs", "spring.application.json", "defaultProperties")
                .filter(environment.getPropertySources()::contains)
                .forEach(name -> scratch.getPropertySources().addLast(environment.getPropertySources().get(name)));
        ConfigurationPropertySources.attach(scratch);
        scratch.setActiveProfiles(StringUtils.toStringArray(profiles));
        ConfigDataEnvironmentPostProcessor.applyTo(scratch);
        return scratch.getPropertySources().stream().map(PropertySource::getName).collect(Collectors.toSet());
    }

    private boolean hasBeansForDefault() {
        if (!AutoConfigurationPackages.has(context)) {
            return false;
        }
        List<AnnotatedTypeMetadata> annotated = new ArrayList<>();
        ClassPathScanningCandidateComponentProvider scanner = new ClassPathScanningCandidateComponentProvider(false);
        scanner.setResourceLoader(context);
        // The filter accepts no class, so that Spring evaluates none of the app's conditions.
        scanner.addIncludeFilter((reader, readers) -> {
            AnnotationMetadata type = reader.getAnnotationMetadata();
            annotated.add(type);
            annotated.addAll(type.getAnnotatedMethods(PROFILE));
            return false;
        });
        AutoConfigurationPackages.get(context).forEach(scanner::findCandidateComponents);
        return annotated.stream().filter(each -> each.isAnnotated(PROFILE)).anyMatch(this::needsDefault);
    }

    private boolean needsDefault(AnnotatedTypeMetadata element) {
        Profiles condition = Profiles.of((String[]) element.getAnnotationAttributes(PROFILE).get("value"));
        return condition.matches(activeAndDefault::contains) && !condition.matches(active::contains);
    }
}
