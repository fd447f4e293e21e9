package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.UUID;
import org.trestle.base.crypto.Digests;
import org.trestle.net.http.HttpRequest;

/**
 * Where a session began. A browser has separate cookies for each node's address, so nothing proves that two sessions belong to
 * one browser. A logout therefore ends every session of the account that might.
 *
 * @param host a digest of the address at which the browser logged in
 * @param browser a digest of the headers that describe the browser
 */
record SessionOrigin(String host, String browser) {
    /** The origin of a session that an earlier release has begun. */
    static final SessionOrigin UNKNOWN = new SessionOrigin("", "");

    /** Sixty-four bits tell the sessions of one account apart, and keep the rows small. */
    private static final int DIGEST_LENGTH = 16;

    static SessionOrigin of(HttpRequest request) {
        // A script has no key, so its sessions never resemble those of a browser.
        boolean isPage = !BrowserKey.digest(request).isEmpty();
        return new SessionOrigin(
                digest(request.host()),
                digest(
                        isPage
                                ? request.header(HttpHeaderNames.USER_AGENT) + "\n"
                                        + request.header(HttpHeaderNames.ACCEPT_LANGUAGE)
                                : UUID.randomUUID().toString()));
    }

    /** Returns whether the same browser may hold the other session too. It has only one for each address. */
    boolean mayShareBrowserWith(SessionOrigin other) {
        return equals(UNKNOWN) || other.equals(UNKNOWN) || (browser.equals(other.browser) && !host.equals(other.host));
    }

    private static String digest(String text) {
        return Digests.sha256Hex(text).substring(0, DIGEST_LENGTH);
    }
}
