package io.scrimplb.proxy.behaviour;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A responder that lets the kernel send its body from a file. */
final class FileWriteTest {
    /** More than all buffers on the way can take. */
    private static final int SIZE = 8 << 20;

    private static final Duration LIMIT = Duration.ofMinutes(5);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** The number of bytes that each completed write has sent. */
    private final List<Integer> writes = new CopyOnWriteArrayList<>();

    private RecordingAccessLog log;
    private FileChannel file;
    private volatile LoopCall started;

    @BeforeEach
    void createFile(@TempDir Path directory) throws IOException {
        file = FileChannel.open(directory.resolve("file"), CREATE, READ, WRITE);
        file.write(ByteBuffer.allocate(1), SIZE - 1);
        log = proxy.on(Transport.EPOLL).logged();
    }

    @AfterEach
    void closeFile() throws IOException {
        file.close();
    }

    @Test
    void theLogCountsTheWholeBodyAndTheConnectionGoesOn() throws Exception {
        RawClient client = download();
        client.exactly(SIZE);

        AccessRecord record = log.next();
        assertThat(record.error()).isNull();
        assertThat(record.bytesOut()).isBetween((long) SIZE, SIZE + 500L);
        assertThat(writes).containsExactly(SIZE - 1);
        assertThat(file.isOpen()).isTrue();
        assertThat(client.head("HEAD / HTTP/1.1", "Host: a.test")
                        .response("HEAD")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void aWriteEndsEarlyOnceItsPagesMayHaveLeftMemory() throws Exception {
        RawClient client = download();

        proxy.step(Duration.ofSeconds(1));
        client.exactly(SIZE);

        assertThat(writes).hasSize(2);
        assertThat(writes.get(0) + writes.get(1)).isEqualTo(SIZE - 1);
    }

    @Test
    void aClientThatStopsReadingTimesOutAndOnlyWhatWasSentIsLogged() throws Exception {
        download();

        proxy.advanceUntil(() -> {
            proxy.step(LIMIT);
            return !log.isEmpty();
        });

        AccessRecord record = log.next();
        assertThat(record.error()).isEqualTo(ErrorCause.CLIENT_TIMEOUT);
        await().until(() -> !writes.isEmpty());
        assertThat(record.bytesOut()).isBetween(sent(), sent() + 500).isLessThan(SIZE);
    }

    @Test
    void anAbortedResponseFreesTheFileWithoutWaitingForTheClient() throws Exception {
        download();

        started.execute(() -> started.reply(LocalReply.UPSTREAM_RESET));

        await().until(() -> !writes.isEmpty());
    }

    @Test
    void aFileThatShrinksDuringAWriteEndsTheConnection() throws Exception {
        RawClient client = download();

        file.truncate(0);

        assertThat(client.untilClosed().length()).isLessThan(SIZE);
        await().until(() -> !writes.isEmpty());
    }

    @Test
    void aBodyThatIsCompressedCannotComeFromAFile() throws Exception {
        start(new CompressSpec(true));

        assertThat(proxy.client().get("a.test", "/", "Accept-Encoding: gzip").complete())
                .isTrue();
        assertThat(writes).isEmpty();
    }

    private long sent() {
        return writes.stream().mapToLong(Integer::longValue).sum();
    }

    private RawClient download() throws IOException {
        start();
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        client.responseHead();
        await().until(() -> started != null);
        return client;
    }

    private void start(FilterSpec... filters) {
        Responder responder = given -> {
            LoopCall call = (LoopCall) given;
            call.sendHead(200, List.of(new HttpHeader("Content-Type", "text/plain")), SIZE);
            if (call.mayWriteFile()) {
                writeFrom(call, 0);
                started = call;
            } else {
                call.write(ByteBuffer.allocate(SIZE));
            }
        };
        List<FilterSpec> all = new ArrayList<>(List.of(filters));
        all.add(responder);
        proxy.start(SpecBuilder.web()
                .upstream(UpstreamSpec.local("app", all.toArray(FilterSpec[]::new)))
                .route("*", "/", "app")
                .clientIdle(LIMIT)
                .tunnelIdle(LIMIT));
    }

    private void writeFrom(LoopCall call, int position) {
        if (position == SIZE - 1) {
            call.write(ByteBuffer.allocate(1));
            return;
        }
        call.writeFile(file, position, SIZE - 1 - position, sent -> {
            writes.add(sent);
            call.runWhenWritable(() -> writeFrom(call, position + sent));
        });
    }
}
