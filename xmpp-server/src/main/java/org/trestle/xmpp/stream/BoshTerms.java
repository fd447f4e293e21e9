package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.xml.XmlWriter;

/**
 * What a client and this server have agreed on at the beginning of a session (XEP-0124 7).
 *
 * @param first number of the first request
 * @param longest time that a request waits for its answer, in seconds
 * @param hold how many may wait
 * @param acknowledged whether both sides tell which answers and requests have come (section 9)
 * @param version of the protocol: the lower one of both
 * @param secure whether the client speaks HTTPS
 */
record BoshTerms(long first, int longest, int hold, boolean acknowledged, String version, boolean secure) {
    /** In seconds. It is below the 60 s after which nginx and many load balancers abort an idle request by default. */
    private static final int LONGEST_WAIT = 50;

    private static final int MOST_HELD = 1;
    private static final int MINOR_VERSION = 11;

    /** How long there may be no request at all, in seconds. */
    static final int INACTIVITY = 60;

    /** The same at most for a client that has said so (section 10), in seconds. */
    static final int PAUSE = 120;

    /** How long a client that lets no request wait has to wait itself before it asks again for nothing, in seconds. */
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

    /** Requests that the client may have under way. */
    int requests() {
        return hold + 1;
    }

    /** For the first answer (XEP-0124 7.2, XEP-0206 4). */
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
