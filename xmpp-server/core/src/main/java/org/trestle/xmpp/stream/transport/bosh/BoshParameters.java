package org.trestle.xmpp.stream.transport.bosh;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.stream.ServerHeader;

/**
 * The parameters that are negotiated when a BOSH session is created (XEP-0124 7).
 *
 * @param first the ID of the first request
 * @param waitSeconds the maximum time for which a request is held, in seconds
 * @param hold the maximum number of held requests
 * @param acknowledged whether both sides acknowledge requests and responses (section 9)
 * @param version the lower of the client's and the server's protocol versions
 * @param secure whether the client uses HTTPS
 */
record BoshParameters(long first, int waitSeconds, int hold, boolean acknowledged, String version, boolean secure) {
    /**
     * The maximum time for which a request is held, in seconds. It is below the 60 s after which nginx and many load
     * balancers abort an idle request by default.
     */
    private static final int MAX_WAIT_SECONDS = 50;

    private static final int MAX_HELD_REQUESTS = 1;
    private static final int MINOR_VERSION = 11;

    /** The maximum time without any request, in seconds. */
    static final int INACTIVITY_SECONDS = 60;

    /** The longest pause that a client may request (XEP-0124 10), in seconds. */
    static final int MAX_PAUSE_SECONDS = 120;

    /** The minimum interval between the empty requests of a polling client, in seconds. */
    static final int POLLING_SECONDS = 5;

    static BoshParameters of(BoshBody first, boolean secure) {
        int wait = first.atMost("wait", MAX_WAIT_SECONDS);
        return new BoshParameters(
                first.rid(),
                wait,
                wait == 0 ? 0 : first.atMost("hold", MAX_HELD_REQUESTS),
                "1".equals(first.attribute("ack")),
                negotiateVersion(first.attribute("ver")),
                secure);
    }

    private static String negotiateVersion(@Nullable String clientVersion) {
        if (clientVersion != null
                && clientVersion.matches("1\\.\\d{1,4}")
                && Integer.parseInt(clientVersion.substring(2)) < MINOR_VERSION) {
            return clientVersion;
        }
        return "1." + MINOR_VERSION;
    }

    /** Returns how many requests the client may have in flight. */
    int requests() {
        return hold + 1;
    }

    /** Returns the attributes of the session creation response (XEP-0124 7.2, XEP-0206 4). */
    String attributes(String sid, ServerHeader header) {
        return " sid='" + sid + "' wait='" + waitSeconds + "' hold='" + hold + "' requests='" + requests()
                + "' inactivity='"
                + INACTIVITY_SECONDS + "' maxpause='" + MAX_PAUSE_SECONDS + "' polling='" + POLLING_SECONDS + "' ver='"
                + version + '\''
                + (acknowledged ? " ack='" + first + '\'' : "")
                + (secure ? " secure='true'" : "")
                + " authid='" + header.id() + "' xmlns:xmpp='" + BoshBody.XMPP
                + "' xmpp:version='1.0' xmpp:restartlogic='true'"
                + (header.from() == null ? "" : XmlWriter.attribute("from", header.from()));
    }
}
