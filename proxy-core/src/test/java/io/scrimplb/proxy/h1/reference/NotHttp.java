package io.scrimplb.proxy.h1.reference;

/** The text is not a complete valid message. */
public final class NotHttp extends Exception {
    private static final long serialVersionUID = 1;

    private NotHttp(String message) {
        super(message, null, false, false);
    }

    static NotHttp invalid(String why) {
        return new NotHttp(why);
    }

    static NotHttp unfinished() {
        return new NotHttp("the message has not ended");
    }
}
