package io.scrimplb.proxy.h1;

import io.scrimplb.proxy.exchange.RequestFacts;
import io.scrimplb.proxy.h1.ResponseWriter.Persistence;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import org.jspecify.annotations.Nullable;

/** Decides how to frame a response for its client, and whether the connection stays open afterwards. Used again for each response. */
final class ResponseFraming {
    private boolean chunked;
    private boolean closeDelimited;
    private boolean persistent;
    private boolean modern;

    void reset() {
        persistent = false;
        closeDelimited = false;
    }

    /**
     * Decides for a response of an endpoint (RFC 9112, 6.3 and 9.3).
     *
     * @param body is set up to read the endpoint's body and to convert it
     * @param mayPersist whether the connection may stay open, unless the response itself prevents it
     */
    void decide(ResponseHead head, RequestFacts request, MessageBody body, boolean mayPersist) {
        modern = request.modern;
        boolean bodiless = head.bodiless(request.isHead);
        // The response to HEAD has the header of the body that GET would get. A 204 never has one (RFC 9112, 6.1).
        chunked = head.lines.chunked && modern && (!bodiless || (request.isHead && head.status != 204));
        closeDelimited = false;
        if (bodiless) {
            body.none();
        } else if (head.lines.chunked) {
            body.chunked(modern, modern && request.wantsTrailers, true);
            closeDelimited = !modern;
        } else if (head.lines.contentLength != HeaderLines.NO_LENGTH) {
            body.length(head.lines.contentLength);
        } else {
            body.untilEnd(modern, modern && request.wantsTrailers);
            chunked = modern;
            closeDelimited = !modern;
        }
        body.editTrailers(request.responseEdits());
        persistent = mayPersist && request.keepAlive && !closeDelimited;
    }

    /** @param edits see {@link RequestFacts#responseEdits} */
    HeadBuffer write(ResponseHead head, ResponseWriter writer, @Nullable HeaderEdits edits) {
        Persistence persistence =
                !persistent ? Persistence.CLOSE : modern ? Persistence.KEEP : Persistence.KEEP_EXPLICIT;
        return writer.write(head, persistence, chunked, edits);
    }

    /** The proxy replies itself. */
    void local(boolean mayPersist) {
        persistent = mayPersist;
        closeDelimited = false;
    }

    boolean persistent() {
        return persistent;
    }

    /** Whether the body lasts until the connection ends. */
    boolean closeDelimited() {
        return closeDelimited;
    }
}
