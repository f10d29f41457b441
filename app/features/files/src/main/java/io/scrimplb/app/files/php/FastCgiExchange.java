package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.loop.Footprint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs one script over its own FastCGI connection. The request is never retried, so after a failure the client gets a
 * 502 or a truncated response. A script may keep running after it has written its complete response.
 */
final class FastCgiExchange extends ChannelInboundHandlerAdapter {

    /**
     * A script may keep writing after its response is complete. That output is discarded, and this limit keeps it from
     * going on forever.
     */
    private static final int MAX_SURPLUS_BYTES = 1024 * 1024;

    private static final int END_REQUEST = 3;
    private static final int STDOUT = 6;
    private static final int STDERR = 7;

    private final PhpServer php;
    private final LoopCall call;
    private final Spool requestBody;
    private final ScriptResponse response;
    private final ByteBuffer header = ByteBuffer.allocate(FastCgiRecords.HEADER_BYTES);

    private @Nullable Channel server;
    private PhpWorkers.@Nullable Request inPool;

    /** The number of request bytes that are still waiting to be written to the socket. */
    private int unsentBytes;

    private long surplusBytes;
    private boolean deliveryDue;

    // State of the FastCGI record that is currently being read.
    private int type;
    private int contentLeft;
    private int paddingLeft;

    /** @param requestBody the complete body, which this object closes */
    FastCgiExchange(PhpServer php, LoopCall call, PhpScript script, Spool requestBody, InternalRedirect redirect) {
        this.php = php;
        this.call = call;
        this.requestBody = requestBody;
        this.response = new ScriptResponse(php, call, script, redirect, this::deliver);
    }

    void start(Map<String, String> variables) {
        ByteBuf beginning = FastCgiRecords.beginning(variables);
        unsentBytes = beginning.capacity();
        reportMemory();
        requestBody.setListener(this::sendBody);
        call.onClose(() -> {
            response.close();
            if (inPool != null) {
                inPool.close();
            }
            if (!response.isComplete()) {
                disconnect();
            }
        });
        php.connect(call, channel -> {
            server = channel;
            inPool = php.enterPool(call, channel, this::retryStorage);
            channel.pipeline().addLast(this);
            channel.config().setAutoRead(true);
            var unused = channel.write(beginning);
            sendBody();
        });
    }

    /**
     * Sends the next piece of the body, and the end of the request as soon as it is known, so that a small request takes
     * one system call. Write failures are ignored, because the server may respond without reading the whole request.
     */
    private void sendBody() {
        Channel channel = Objects.requireNonNull(server);
        try {
            ByteBuf piece = requestBody.poll();
            ChannelFuture written = null;
            if (piece != null) {
                unsentBytes = piece.capacity();
                written = channel.write(FastCgiRecords.input(piece));
            }
            boolean last = requestBody.isEmpty();
            if (last) {
                written = channel.write(FastCgiRecords.endOfInput());
            }
            channel.flush();
            if (written != null) {
                var unused = written.addListener(result -> sent(result.isSuccess() && !last));
            }
            if (piece != null || !last) {
                scheduleDelivery();
            }
        } catch (IOException e) {
            fail("cannot read an upload from its temporary file (" + IoErrorText.text(e) + ")");
        }
    }

    private void sent(boolean proceed) {
        unsentBytes = 0;
        if (proceed) {
            sendBody();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        Objects.requireNonNull(inPool).stopWaiting();
        try {
            while (in.isReadable() && ctx.channel().isOpen()) {
                read(in);
            }
        } finally {
            in.release();
        }
        ctx.channel().config().setAutoRead(!response.isFull());
    }

    private void read(ByteBuf in) {
        if (contentLeft > 0) {
            ByteBuf content = in.readSlice(Math.min(contentLeft, in.readableBytes()));
            contentLeft -= content.readableBytes();
            if (type == STDOUT) {
                response.add(content, in.readableBytes());
                surplusBytes += content.readableBytes();
                if (surplusBytes > MAX_SURPLUS_BYTES) {
                    disconnect();
                }
            } else if (type == STDERR) {
                php.log(content.toString(StandardCharsets.UTF_8));
            }
        } else if (paddingLeft > 0) {
            in.skipBytes(1);
            paddingLeft--;
        } else if (!header.put(in.readByte()).hasRemaining()) {
            beginRecord();
            header.clear();
        }
    }

    private void beginRecord() {
        type = header.get(1);
        contentLeft = Short.toUnsignedInt(header.getShort(FastCgiRecords.LENGTH_OFFSET));
        paddingLeft = Byte.toUnsignedInt(header.get(6));
        if (header.get(0) != FastCgiRecords.VERSION) {
            fail("the server does not speak FastCGI; correct files.php");
        } else if (type == END_REQUEST) {
            response.end();
            disconnect();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        scheduleDelivery();
    }

    private void scheduleDelivery() {
        if (!call.isClosed() && !deliveryDue) {
            deliveryDue = true;
            call.execute(() -> {
                deliveryDue = false;
                deliver();
            });
        }
    }

    private void retryStorage() {
        response.allowRetry();
        deliver();
    }

    private void deliver() {
        response.deliver();
        reportMemory();
        if (inPool != null) {
            inPool.report(response.storedBytes(), response.lacksStorage());
        }
        if (server != null && server.isOpen()) {
            server.config().setAutoRead(!response.isFull());
        }
    }

    private void reportMemory() {
        if (!response.isRedirected()) {
            long direct = requestBody.directBytes() + response.directBytes();
            call.holdBuffers(unsentBytes + direct);
            call.holdMemory(Footprint.SOCKET + requestBody.memoryBytes() + response.memoryBytes() - direct);
        }
    }

    private void fail(String reason) {
        response.fail(reason);
        disconnect();
        scheduleDelivery();
    }

    private void disconnect() {
        if (server != null) {
            var unused = server.close();
        }
        requestBody.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        fail("php-fpm closed the connection before the response was complete; see its log");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        fail("the connection to php-fpm has failed (" + IoErrorText.text(cause) + "); see its log");
    }
}
