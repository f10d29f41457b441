package io.scrimplb.app.files.php;

import io.scrimplb.proxy.http.HttpHeader;
import java.util.List;

/** Answers a request with the file that a script has named in {@code X-Accel-Redirect}. */
@FunctionalInterface
public interface InternalRedirect {
    /**
     * Takes over the call, on which nothing has been sent yet.
     *
     * @param target the unchecked value of the header
     * @param kept the script's headers that also apply to the file, such as {@code Content-Disposition}
     */
    void serve(String target, List<HttpHeader> kept);
}
