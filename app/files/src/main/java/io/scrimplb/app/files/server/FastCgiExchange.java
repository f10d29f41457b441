package io.scrimplb.app.files.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.scrimplb.app.routing.local.server.UnixSockets;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs one script over FastCGI and streams its output to the client with back-pressure. The request is never retried,
 * so after a failure the client gets a 502 or a truncated response.
 */
final class FastCgiExchange extends ChannelInboundHandlerAdapter {

    private static final int END_REQUEST = 3;
    private static final int STDOUT = 6;
    private static final int STDERR = 7;

    private static final long UNKNOWN = -1;

    private final PhpServer php;
    private final FileConnection client;
    private final boolean isHead;
    private final ByteBuffer header = ByteBuffer.allocate(FastCgiRequest.HEADER_BYTES);

    private @Nullable Channel server;

    /** Parses the script's headers; null once the response head has been sent. */
    private @Nullable CgiHead head = new CgiHead();

    // State of the FastCGI record that is currently being read.
    private int type;
    private int contentLeft;
    private int paddingLeft;

    private long bodyLeft = UNKNOWN;

    /**
     * Whether the response to the client has ended. The script may keep running while the client's connection serves
     * other requests.
     */
    private boolean answered;

    FastCgiExchange(PhpServer php, FileConnection client, boolean isHead) {
        this.php = php;
        this.client = client;
        this.isHead = isHead;
    }

    void start(EventLoop loop, FastCgiRequest request) {
        connect(loop, request, 0);
    }

    private void connect(EventLoop loop, FastCgiRequest request, int retries) {
        if (answered) {
            request.close();
            return;
        }
        try {
            ChannelFuture connecting = php.connect(loop, this);
            server = connecting.channel();
            var unused = connecting.addListener(done -> {
                if (done.isSuccess()) {
                    php.reached();
                    request.send(connecting.channel());
                } else {
                    unreachable(request, done.cause());
                }
            });
        } catch (IOException e) {
            if (!UnixSockets.retry(e, retries, loop, () -> connect(loop, request, retries + 1))) {
                unreachable(request, e);
            }
        }
    }

    private void unreachable(FastCgiRequest request, Throwable cause) {
        request.close();
        if (!answered) {
            answered = true;
            php.unreachable(cause);
            client.respond(Response.of(HttpResponseStatus.BAD_GATEWAY));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && ctx.channel().isOpen()) {
                read(in);
            }
        } finally {
            in.release();
        }
    }

    private void read(ByteBuf in) {
        if (contentLeft > 0) {
            ByteBuf content = in.readSlice(Math.min(contentLeft, in.readableBytes()));
            contentLeft -= content.readableBytes();
            if (type == STDOUT && !answered) {
                output(content);
            } else if (type == STDERR) {
                php.log(content.toString(UTF_8));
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
        contentLeft = Short.toUnsignedInt(header.getShort(4));
        paddingLeft = Byte.toUnsignedInt(header.get(6));
        if (header.get(0) != FastCgiRequest.VERSION) {
            fail("the server does not speak FastCGI; correct files.php");
        } else if (type == END_REQUEST && head == null && bodyLeft <= 0) {
            end();
            cancel();
        } else if (type == END_REQUEST) {
            fail("a script has ended before its response was complete");
        }
    }

    private void output(ByteBuf content) {
        if (head != null) {
            try {
                head.read(content).ifPresent(this::begin);
            } catch (IllegalArgumentException invalid) {
                fail("the header of a response is not valid: " + invalid.getMessage());
            }
        }
        if (head != null || answered) {
            return;
        }
        int length =
                (int) (bodyLeft == UNKNOWN ? content.readableBytes() : Math.min(bodyLeft, content.readableBytes()));
        if (length > 0) {
            client.write(new DefaultHttpContent(content.readRetainedSlice(length)));
            bodyLeft -= bodyLeft == UNKNOWN ? 0 : length;
        }
        if (bodyLeft == 0) {
            end();
        }
        followClient();
    }

    private void begin(HttpResponse response) {
        head = null;
        boolean empty =
                isHead || List.of(204, 205, 304).contains(response.status().code());
        bodyLeft = empty ? 0 : HttpUtil.getContentLength(response, UNKNOWN);
        if (bodyLeft == UNKNOWN) {
            HttpUtil.setTransferEncodingChunked(response, true);
        }
        client.writeHead(response);
    }

    private void end() {
        if (!answered) {
            answered = true;
            var unused = client.endResponse();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        client.flush();
    }

    /** Pauses or resumes reading from the script, depending on whether the client's connection is writable. */
    void followClient() {
        if (server != null) {
            server.config().setAutoRead(answered || client.isWritable());
        }
    }

    private void fail(String reason) {
        if (!answered) {
            answered = true;
            php.log(reason);
            if (head == null) {
                client.cut();
            } else {
                client.respond(Response.of(HttpResponseStatus.BAD_GATEWAY));
            }
        }
        cancel();
    }

    /** Closes the FastCGI connection because the script's output is no longer needed. */
    void cancel() {
        answered = true;
        if (server != null) {
            var unused = server.close();
        }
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
