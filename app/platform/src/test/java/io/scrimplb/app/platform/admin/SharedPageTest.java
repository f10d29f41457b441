package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class SharedPageTest {
    private final Queue<Runnable> work = new ArrayDeque<>();
    private final List<Reply> got = new ArrayList<>();
    private Runnable whileMaking = () -> {};
    private final SharedPage page = new SharedPage(
            () -> {
                Reply made = Reply.text(200, "page");
                whileMaking.run();
                return made;
            },
            work::add);

    @Test
    void allWaitingClientsGetTheSamePage() {
        page.request(got::add);
        page.request(got::add);
        work.remove().run();

        assertThat(got).hasSize(2).first().isSameAs(got.get(1));
        assertThat(work).isEmpty();
    }

    @Test
    void aClientThatComesWhileAPageIsMadeGetsTheNextOne() {
        page.request(got::add);
        whileMaking = () -> page.request(got::add);
        work.remove().run();
        assertThat(got).hasSize(1);

        whileMaking = () -> {};
        work.remove().run();
        assertThat(got).hasSize(2).first().isNotSameAs(got.get(1));
    }

    @Test
    void theNumberOfWaitingClientsIsLimited() {
        for (int i = 0; i < SharedPage.MAX_WAITING; i++) {
            assertThat(page.request(got::add)).isTrue();
        }
        assertThat(page.request(got::add)).isFalse();
    }

    @Test
    void ifNoThreadCanStartTheNextClientTriesAgain() {
        Executor firstFails = new Executor() {
            private boolean failed;

            @Override
            public void execute(Runnable task) {
                if (!failed) {
                    failed = true;
                    throw new OutOfMemoryError("unable to create native thread");
                }
                work.add(task);
            }
        };
        SharedPage late = new SharedPage(() -> Reply.text(200, "page"), firstFails);
        assertThatThrownBy(() -> late.request(got::add)).isInstanceOf(OutOfMemoryError.class);
        late.request(got::add);
        work.remove().run();
        assertThat(got).hasSize(1);
    }
}
