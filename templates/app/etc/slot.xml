<?xml version="1.0" encoding="UTF-8"?>
<!-- Made by the deploy. Spring loads this in `sticky` (spring.main.sources), because it has no properties for
     Tomcat's jvmRoute and session counts. It also turns on saving, because Spring's property would do that for
     other web servers too: they keep what they have loaded, so a crash would undo logouts. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xsi:schemaLocation="http://www.springframework.org/schema/beans https://www.springframework.org/schema/beans/spring-beans.xsd">

  <!-- TypedValue only holds an object, and has no interface that an app's conditions or injections could ask for. -->
  <bean id="sessionCluster" class="org.springframework.expression.TypedValue" autowire-candidate="false">
    <constructor-arg>
      <map>
        <entry key="manager"
               value="#{getObject('servletContext')?.getAttribute('org.apache.catalina.resources')?.context?.manager}"/>
        <entry key="timer">
          <bean class="org.springframework.scheduling.concurrent.ScheduledExecutorFactoryBean">
            <property name="daemon" value="true"/>
          </bean>
        </entry>
        <!-- Tomcat would drop such attributes without a word. -->
        <entry key="isUnsaveable" value="valid and (getNote('unsaveable') != null or
            T(java.util.Collections).list(attributeNames)
                .^[!((#root.getAttribute(#this) ?: '') instanceof T(java.io.Serializable))] != null)"/>
        <!-- Fields inside attributes show only in a trial, which takes time: one session a second. The note
             stays if that fails. -->
        <entry key="trial" value="{#all = findSessions(),
            #session = #all[#trials.getAndIncrement() % T(Math).min(#all.length, 200)],
            #session.setNote('unsaveable', true),
            new java.io.ObjectOutputStream(T(java.io.OutputStream).nullOutputStream()).writeObject(
                T(java.util.Collections).list(#session.attributeNames).![#session.getAttribute(#this)]),
            #session.removeNote('unsaveable')}"/>
        <!-- One line: sessions loaded at the start, live, expired, unsaveable among 200, and whether Tomcat saves. -->
        <entry key="report" value="{new java.util.concurrent.FutureTask(#trial, null).run(),
            T(java.nio.file.Files).write(#file, T(String).format('%s %s %s %s %s%n',
                #loaded, activeSessions, expiredSessions,
                T(java.util.Arrays).copyOf(findSessions(), 200).?[#this != null and #isUnsaveable.test(#this)].length,
                pathname != null).getBytes(),
            T(java.nio.file.StandardOpenOption).CREATE)}"/>
      </map>
    </constructor-arg>
  </bean>

  <bean id="sessionClusterStart" class="org.springframework.expression.TypedValue" lazy-init="false"
        autowire-candidate="false">
    <constructor-arg value="#{{
      #manager = sessionCluster.value['manager'],
      #isTomcat = #manager?.getClass()?.name == 'org.apache.catalina.session.StandardManager',
      #folder = systemEnvironment['SERVER_SERVLET_SESSION_STOREDIR'],
      !#isTomcat or #folder == null ? {} : {
        #manager.setPathname(#folder + '/SESSIONS.ser'),
        !new java.io.File(#manager.pathname).exists() ? {} :
            T(org.springframework.scheduling.support.TaskUtils).decorateTaskWithErrorHandler(
                T(java.beans.EventHandler).create(T(Runnable), #manager, 'load'), null, true).run(),
        #switch = 'server.servlet.session.persistent',
        #isFromJar = ('' + T(org.springframework.boot.origin.OriginLookup).getOrigin(
            environment.getPropertySources().get('configurationProperties'), #switch)).contains('class path resource'),
        #isFromJar or environment.getProperty(#switch, T(Boolean), true) ? {} : #manager.setPathname(null)
      },
      #loaded = (#isTomcat ? #manager.activeSessions + #manager.expiredSessions : 0),
      #hasWebServer = containsObject('webServerFactoryCustomizerBeanPostProcessor'),
      T(org.springframework.util.Assert).state(
          !#hasWebServer or #loaded ge T(Long).parseLong(systemEnvironment['SLOT_MUST_LOAD'] ?: '0'),
          'This release cannot load the saved sessions'),

      !#isTomcat ? {} : {
        #manager.sessionIdGenerator.setJvmRoute(systemEnvironment['SLOT_ID']),
        #parser = new org.springframework.expression.spel.standard.SpelExpressionParser(),
        #scope = new org.springframework.expression.spel.support.StandardEvaluationContext(#manager),
        #trial = #parser.parseRaw(sessionCluster.value['trial']),
        #trial.setEvaluationContext(#scope),
        #scope.setVariables({loaded: #loaded, file: new java.io.File(systemEnvironment['SLOT_REPORT']).toPath(),
            trial: T(java.beans.EventHandler).create(T(Runnable), #trial, 'getValue'),
            trials: new java.util.concurrent.atomic.AtomicInteger(),
            isUnsaveable: T(java.beans.EventHandler).create(T(java.util.function.Predicate),
                #parser.parseRaw(sessionCluster.value['isUnsaveable']), 'getValue', '')}),
        #report = #parser.parseRaw(sessionCluster.value['report']),
        #report.setEvaluationContext(#scope),
        #task = T(org.springframework.scheduling.support.TaskUtils).decorateTaskWithErrorHandler(
            T(java.beans.EventHandler).create(T(Runnable), #report, 'getValue'), null, true),
        #task.run(),
        sessionCluster.value['timer'].scheduleWithFixedDelay(#task, 1, 1, T(java.util.concurrent.TimeUnit).SECONDS)
      }}}"/>
  </bean>
</beans>
