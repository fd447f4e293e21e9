package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.net.http.HttpRequest;

/**
 * The random cookie that the pages set before a login. A session is valid only with the key with which it began. A page cannot
 * delete a session's HttpOnly cookie, but it can replace the key, so a logout takes effect even if no node can be reached.
 */
public final class BrowserKey {
    private static final String COOKIE = "__Host-trestle-browser";

    private BrowserKey() {}

    /** Returns a digest of the request's key, or an empty string if it has none, as a script's request does. */
    public static String digest(HttpRequest request) {
        String key = cookie(request, COOKIE);
        return key == null ? "" : Digests.sha256Hex(key);
    }

    /** Returns the value of any cookie of the request, or null. */
    public static @Nullable String cookie(HttpRequest request, String name) {
        return request.headers().getAll(HttpHeaderNames.COOKIE).stream()
                .flatMap(line -> ServerCookieDecoder.STRICT.decodeAll(line).stream())
                .filter(cookie -> cookie.name().equals(name))
                .map(Cookie::value)
                .findFirst()
                .orElse(null);
    }
}
