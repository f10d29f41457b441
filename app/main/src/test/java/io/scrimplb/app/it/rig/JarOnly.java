package io.scrimplb.app.it.rig;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Marks a test that needs a JVM under the product, and is therefore skipped for a {@link Rig#EXECUTABLE}. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@DisabledIfSystemProperty(
        named = "scrimp.executable",
        matches = ".+",
        disabledReason = "applies only to the jar, but an executable is being tested")
public @interface JarOnly {}
