package io.scrimplb.proxy.check;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.h1.H1Resources;
import io.scrimplb.proxy.http.ResponseHead;
import java.util.Arrays;

/** Sends a health check over HTTP/1.1 and reads the response head. The body is discarded. */
final class H1HealthHandler extends ChannelInboundHandlerAdapter {

    private static final int MAX_HEAD_BYTES = 64 * 1024;

    /** The connection is closed if the response body exceeds this size. */
    static final long MAX_BODY_BYTES = 1024 * 1024;

    private final HealthRequest check;
    private final byte[] request;
    private byte[] head = new byte[1024];
    private int length;
    private long bodyBytes;
    private boolean answered;

    H1HealthHandler(HealthRequest check, byte[] request) {
        this.check = check;
        this.request = request;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        ctx.writeAndFlush(Unpooled.wrappedBuffer(request));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (answered) {
                bodyBytes += in.readableBytes();
                if (bodyBytes > MAX_BODY_BYTES) {
                    ctx.close();
                }
            } else {
                read(ctx, in);
            }
        } finally {
            in.release();
        }
    }

    private void read(ChannelHandlerContext ctx, ByteBuf in) {
        int searched = length;
        int taken = Math.min(in.readableBytes(), MAX_HEAD_BYTES - length);
        if (length + taken > head.length) {
            head = Arrays.copyOf(head, Math.max(head.length * 2, length + taken));
        }
        in.readBytes(head, length, taken);
        length += taken;
        int end = H1Resources.headEnd(head, searched, length);
        while (end >= 0) {
            ResponseHead parsed = new ResponseHead();
            String fault = parsed.parse(Arrays.copyOf(head, end), end);
            if (fault != null) {
                fail(ctx, "the response is not valid: " + fault);
                return;
            }
            if (parsed.status >= 200) {
                answered = true;
                check.answered(parsed.status);
                return;
            }
            // Skip an interim response, such as 103, and look for the final response.
            length -= end;
            System.arraycopy(head, end, head, 0, length);
            end = H1Resources.headEnd(head, 0, length);
        }
        if (length == MAX_HEAD_BYTES) {
            fail(ctx, "the response header is too large");
        }
    }

    private void fail(ChannelHandlerContext ctx, String fault) {
        check.failed(fault);
        ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        check.failed("the connection was closed before a response arrived");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        fail(ctx, "the connection broke");
    }
}
