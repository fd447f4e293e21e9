package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.xml.XmlWriter;

/**
 * The parameters that are negotiated when a BOSH session is created (XEP-0124 7).
 *
 * @param first the ID of the first request
 * @param longest the maximum time for which a request is held, in seconds
 * @param hold the maximum number of held requests
 * @param acknowledged whether both sides acknowledge requests and responses (section 9)
 * @param version the lower of the client's and the server's protocol versions
 * @param secure whether the client uses HTTPS
 */
record BoshTerms(long first, int longest, int hold, boolean acknowledged, String version, boolean secure) {
    /** In seconds. It is below the 60 s after which nginx and many load balancers abort an idle request by default. */
    private static final int LONGEST_WAIT = 50;

    private static final int MOST_HELD = 1;
    private static final int MINOR_VERSION = 11;

    /** The maximum time without any request, in seconds. */
    static final int INACTIVITY = 60;

    /** The maximum pause that a client may request (section 10), in seconds. */
    static final int PAUSE = 120;

    /** The minimum interval between the empty requests of a polling client, in seconds. */
    static final int POLLING = 5;

    static BoshTerms of(BoshBody first, boolean secure) {
        int wait = first.atMost("wait", LONGEST_WAIT);
        return new BoshTerms(
                first.rid(),
                wait,
                wait == 0 ? 0 : first.atMost("hold", MOST_HELD),
                "1".equals(first.attribute("ack")),
                lower(first.attribute("ver")),
                secure);
    }

    private static String lower(@Nullable String theirs) {
        if (theirs != null && theirs.matches("1\\.\\d{1,4}") && Integer.parseInt(theirs.substring(2)) < MINOR_VERSION) {
            return theirs;
        }
        return "1." + MINOR_VERSION;
    }

    /** Returns how many requests the client may have in flight. */
    int requests() {
        return hold + 1;
    }

    /** Returns the attributes of the session creation response (XEP-0124 7.2, XEP-0206 4). */
    String attributes(String sid, OwnHeader header) {
        return " sid='" + sid + "' wait='" + longest + "' hold='" + hold + "' requests='" + requests()
                + "' inactivity='"
                + INACTIVITY + "' maxpause='" + PAUSE + "' polling='" + POLLING + "' ver='" + version + '\''
                + (acknowledged ? " ack='" + first + '\'' : "")
                + (secure ? " secure='true'" : "")
                + " authid='" + header.id() + "' xmlns:xmpp='" + BoshBody.XMPP
                + "' xmpp:version='1.0' xmpp:restartlogic='true'"
                + (header.from() == null ? "" : XmlWriter.attribute("from", header.from()));
    }
}
