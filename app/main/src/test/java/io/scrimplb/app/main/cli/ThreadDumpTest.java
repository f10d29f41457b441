package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Only the native executable prints this text, because a JVM answers SIGQUIT itself. */
class ThreadDumpTest {
    @Test
    void namesEachThreadWithItsStack() {
        assertThat(Main.threadDump())
                .contains('"' + Thread.currentThread().getName() + "\" RUNNABLE\n\tat ")
                .contains("ThreadDumpTest.namesEachThreadWithItsStack");
    }
}
