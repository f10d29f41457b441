package io.scrimplb.app.files.php;

import io.scrimplb.proxy.http.HttpHeader;
import java.util.List;

/** Answers a request with the file that a script has named in {@code X-Accel-Redirect}. */
@FunctionalInterface
public interface InternalRedirect {
    /**
     * Sends the file in place of the script's response. Nothing has been sent to the client yet.
     *
     * @param target the value of the script's {@code X-Accel-Redirect} header, not yet validated
     * @param kept the script's headers that also apply to the file, such as {@code Content-Disposition}
     */
    void serve(String target, List<HttpHeader> kept);
}
