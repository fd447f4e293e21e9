package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.Set;
import org.trestle.net.http.HttpRequest;

/** Detects cross-site request forgery (CSRF). */
public final class CsrfGuard {
    /** The error message for a request that may have been forged. */
    public static final String REFUSAL =
            "this may be a cross-site request; scripts must add the header \"X-Trestle: 1\"";

    /**
     * The header that marks a request as coming from Trestle's own pages, which send it with the value 1. A page from
     * another origin cannot send it without CORS permission, which is never granted.
     */
    static final String CSRF_HEADER = "x-trestle";

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD");

    private CsrfGuard() {}

    /**
     * Returns whether the request may have been forged by another site.
     *
     * @param cookieAuthenticated whether the browser attached the credentials automatically, as it does with cookies
     */
    public static boolean isCrossSite(HttpRequest request, boolean cookieAuthenticated) {
        if (SAFE_METHODS.contains(request.method()) || "1".equals(request.header(CSRF_HEADER))) {
            return false;
        }
        String origin = request.header(HttpHeaderNames.ORIGIN);
        String own = (request.secure() ? "https://" : "http://") + request.host();
        return origin == null ? cookieAuthenticated : !origin.equalsIgnoreCase(own);
    }
}
