package io.scrimplb.proxy.behaviour;

import io.scrimplb.proxy.ProxyOptions.Transport;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs a test with each {@link Transport}, because faults in back-pressure may show on only one. Skips transports that the
 * machine does not have.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(name = "{0}")
@EnumSource(
        value = Transport.class,
        names = {"NIO", "EPOLL"})
public @interface EveryTransport {}
