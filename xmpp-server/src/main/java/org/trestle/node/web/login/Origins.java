package org.trestle.node.web.login;

import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.Set;
import org.trestle.net.http.HttpRequest;

/** Detects cross-site request forgery (CSRF). */
final class Origins {
    /**
     * Trestle's pages send this header with the value 1. A page from another origin would need CORS permission, which
     * is never granted.
     */
    static final String OURS = "x-trestle";

    private static final Set<String> LOOKING = Set.of("GET", "HEAD");

    private Origins() {}

    /** @param byItself whether the browser attached the credentials automatically, as it does with cookies */
    static boolean isForeign(HttpRequest request, boolean byItself) {
        if (LOOKING.contains(request.method()) || "1".equals(request.header(OURS))) {
            return false;
        }
        String origin = request.header(HttpHeaderNames.ORIGIN);
        String own = (request.secure() ? "https://" : "http://") + request.host();
        return origin == null ? byItself : !origin.equalsIgnoreCase(own);
    }
}
