package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.compress.CompressionStage;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.ResponseStage.BodyTransformer;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.MemoryBudget.Area;
import io.scrimplb.proxy.transport.TightAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes one response through the stages that filters have added. Exists only for requests that have one. Output is collected and returned,
 * so no stage runs while the exchange writes or ends. What a stage throws passes to the caller. Used on one event loop.
 */
final class ResponsePipeline implements ResponseStage.Response {
    /** No filter may forge or hide these in a reply of the proxy. */
    private static final Set<String> RESERVED = Set.of("x-scrimp-error", "x-request-id", DeclineReason.FIELD);

    /** Edits of these are meant for the application's content. They would make an error page unreadable, keep it in caches,
     * or give a cookie to a client that was refused. */
    private static final Set<String> OF_ERROR_PAGE = Set.of(
            "content-type",
            "content-encoding",
            "content-disposition",
            "cache-control",
            "cdn-cache-control",
            "surrogate-control",
            "expires",
            "etag",
            "set-cookie");

    /** These describe the bytes before a transformation. */
    private static final List<HeaderEdit> STALE = Stream.of(
                    "accept-ranges", "content-md5", "digest", "content-digest", "repr-digest")
            .map(HeaderEdit::remove)
            .toList();

    /** What follows a part of the body. */
    enum Step {
        CONTINUE,
        FLUSH,
        FINISH
    }

    private final ExchangeResources resources;
    private final List<ResponseStage> stages = new ArrayList<>(1);
    private final List<BodyTransformer> transformers = new ArrayList<>(1);

    /** Comes after the other stages, which could not read its output. */
    private @Nullable CompressionStage compression;

    /** Frames the transformed body for the client. */
    private final MessageBody framing = new MessageBody();

    // The head that the stages see.
    private int status;
    private @Nullable ErrorCause cause;
    private List<HttpHeader> headers = List.of();
    private long contentLength;
    private @Nullable HeaderEdits edits;

    private @Nullable ByteBuf output;
    private boolean unflushed;
    private long heldBytes;

    ResponsePipeline(ExchangeResources resources) {
        this.resources = resources;
    }

    /** A reply of the proxy with the header edits of filters. */
    static LocalReply edited(LocalReply reply, HeaderEdits edits) {
        if (edits.count() == 0) {
            return reply;
        }
        Predicate<String> ofError = name -> OF_ERROR_PAGE.contains(name)
                || HttpHeader.first(reply.headers(), name).isPresent();
        List<HttpHeader> all = edits.applyTo(
                reply.headers(), name -> RESERVED.contains(name) || (reply.cause() != null && ofError.test(name)));
        return new LocalReply(reply.status(), reply.cause(), reply.message(), all, reply.body());
    }

    void add(ResponseStage stage) {
        stages.add(stage);
    }

    /** One stage serves all filters of a request that ask for compression or forbid it. */
    void compress(CompressSpec spec, RequestHead request, HeaderEdits requestEdits) {
        if (compression == null) {
            compression = new CompressionStage(resources.compressors(), spec.tenant(), request, requestEdits);
        }
        if (!spec.on()) {
            compression.forbid();
        }
    }

    /** Takes a whole reply of the proxy through the stages, unless they have failed on another response. */
    LocalReply reply(LocalReply reply, boolean json, String requestId) {
        if (status != 0) {
            return reply;
        }
        LocalReply page = reply.withPage(json, requestId);
        ByteBuffer body = Objects.requireNonNull(page.body());
        HeaderEdits ofStages = HeaderEdits.ofResponse();
        cause = page.cause();
        runStages(page.status(), page.headers(), body.remaining(), ofStages);
        if (transforms()) {
            ByteBuf content = runTransformers(body, Step.FINISH);
            try {
                body = ByteBuffer.wrap(ByteBufUtil.getBytes(content));
            } finally {
                content.release();
            }
        }
        return new LocalReply(
                status, cause, page.message(), ofStages.applyTo(page.headers(), RESERVED::contains), body);
    }

    /**
     * Shows the head of a streamed response to the stages.
     *
     * @param source reads the endpoint's body
     * @return what the client's stream has to set up for its framing
     */
    MessageBody head(ResponseHead head, MessageBody source, HeaderEdits responseEdits, boolean isHead) {
        runStages(
                head.status,
                head.lines.toList(line -> head.passes(line, null)),
                head.lines.contentLength,
                responseEdits);
        if (!transforms()) {
            return source;
        }
        source.contentOf(head, isHead);
        head.dropFraming();
        if (head.bodiless(isHead)) {
            close();
        }
        measure();
        return framing;
    }

    private void runStages(int finalStatus, List<HttpHeader> original, long length, HeaderEdits changes) {
        status = finalStatus;
        headers = original;
        contentLength = length;
        edits = changes;
        try {
            stages.forEach(stage -> stage.onResponse(this));
            if (compression != null) {
                compression.onResponse(this);
            }
        } finally {
            // The exchange uses the same edits for its next request, which a stage must not reach.
            edits = null;
            headers = List.of();
        }
    }

    /** Whether the body has to pass {@link #transform}. */
    boolean transforms() {
        return !transformers.isEmpty();
    }

    /** Whether the transformers have got data since they were flushed. */
    boolean needsFlush() {
        return unflushed;
    }

    /**
     * Transforms a part of the body, and releases it.
     *
     * @return framed bytes for the client, which the caller releases; null for none
     */
    @Nullable
    ByteBuf transform(ByteBuf part, Step step) throws MalformedBodyException {
        unflushed = step == Step.CONTINUE;
        ByteBuf content = Unpooled.EMPTY_BUFFER;
        try {
            content = runTransformers(part.nioBuffer(), step);
            return framing.take(content, TightAllocator.INSTANCE);
        } finally {
            content.release();
            part.release();
        }
    }

    /** Returns the framing of the transformed body, which the caller has to end after {@link Step#FINISH}. */
    MessageBody framing() {
        return framing;
    }

    private ByteBuf runTransformers(ByteBuffer data, Step step) {
        output = Unpooled.EMPTY_BUFFER;
        try {
            pass(0, data);
            for (int i = 0; i < transformers.size(); i++) {
                if (step == Step.FLUSH) {
                    transformers.get(i).flush(outputOf(i));
                } else if (step == Step.FINISH) {
                    transformers.get(i).finish(outputOf(i));
                }
            }
            measure();
            return output().retain();
        } finally {
            output().release();
            output = null;
        }
    }

    private Consumer<ByteBuffer> outputOf(int index) {
        return data -> pass(index + 1, data);
    }

    /** Gives data to a transformer, or to the output after the last one. */
    private void pass(int index, ByteBuffer data) {
        if (!data.hasRemaining()) {
            return;
        }
        if (index < transformers.size()) {
            transformers.get(index).transform(data.asReadOnlyBuffer(), outputOf(index));
            return;
        }
        if (output().capacity() == 0) {
            long limit = resources.loop().memory().budget().share(Area.BUFFERS);
            output = TightAllocator.INSTANCE.directBuffer(data.remaining(), (int) Math.min(limit, Integer.MAX_VALUE));
        }
        output().writeBytes(data.duplicate());
    }

    private ByteBuf output() {
        return Objects.requireNonNull(output, "a transformer wrote data after its call returned");
    }

    private void measure() {
        heldBytes = 0;
        for (BodyTransformer transformer : transformers) {
            heldBytes += Math.max(0, transformer.heldBytes());
        }
    }

    /** Bytes of memory that the transformers keep. */
    long heldBytes() {
        return heldBytes;
    }

    void close() {
        transformers.forEach(transformer -> resources.guarded(transformer::close));
        transformers.clear();
    }

    // ---- For stages

    @Override
    public int status() {
        return status;
    }

    @Override
    public Optional<ErrorCause> cause() {
        return Optional.ofNullable(cause);
    }

    @Override
    public List<HttpHeader> headers() {
        return edits().applyTo(headers, RESERVED::contains);
    }

    @Override
    public long contentLength() {
        return contentLength;
    }

    @Override
    public void edit(HeaderEdit edit) {
        if (!RESERVED.contains(edit.name())) {
            edits().put(edit);
        }
    }

    @Override
    public boolean transformBody(BodyTransformer transformer) {
        if (status == 204
                || status == 205
                || status == 206
                || header("grpc-status").isPresent()) {
            transformer.close();
            return false;
        }
        transformers.add(transformer);
        contentLength = HeaderLines.NO_LENGTH;
        STALE.forEach(this::edit);
        header("ETag").filter(tag -> !tag.startsWith("W/")).ifPresent(tag -> edit(HeaderEdit.set("ETag", "W/" + tag)));
        return true;
    }

    private HeaderEdits edits() {
        return Objects.requireNonNull(edits, "the response head has already been sent");
    }
}
