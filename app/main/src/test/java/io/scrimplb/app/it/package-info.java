/**
 * The whole product as its user meets it: processes started from the jar, real sockets, real signals, real files. What runs
 * here is the proof of what the README says; each measured figure is one line, {@code FIGURE name: value}.
 *
 * <p>Tests without a {@link io.scrimplb.testing.Part} tag are the journeys of {@code mvn verify}, and {@code .ci/run} adds
 * the slow ones. They run on loopback, need no root, and assert nothing about speed.
 *
 * <p>{@link io.scrimplb.app.it.rig.Rig} starts and ends the processes, {@link io.scrimplb.app.it.rig.Scrimp} is one of them, and
 * the applications behind the backends live in the JVM of the test, so that a backend can be killed while its application
 * lives on.
 */
@NullMarked
package io.scrimplb.app.it;

import org.jspecify.annotations.NullMarked;
