package org.trestle.deploy.simulation.workload;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What a peer has said about itself, in the stanzas that it has sent in its present session. */
final class OwnPresence {
    /** The start of the address of a bridge's call. */
    static final String CALL = "call@";

    private static final Pattern TO = Pattern.compile(" to='(.*?)'");
    private static final Pattern ID = Pattern.compile(" id='(.*?)'");
    private static final Pattern TYPE = Pattern.compile(" type='(.*?)'");
    private static final Pattern STATUS = Pattern.compile("<status>(.*?)<");

    /** The broadcast status, or null if the peer is unavailable. */
    @Nullable
    String status;

    /** The status in the room, or null if the peer is outside. */
    @Nullable
    String roomStatus;

    /** The ID of the latest join of the bridge's call, or null if the peer is outside. */
    @Nullable
    String joinId;

    final Set<String> directed = new HashSet<>();

    void send(String xml) {
        if (!xml.startsWith("<presence") || find(TYPE, xml).matches("probe|.*subscribe.*")) {
            return;
        }
        String to = find(TO, xml);
        String sent = find(TYPE, xml).isEmpty() ? find(STATUS, xml) : null;
        if (to.startsWith(CALL)) {
            joinId = sent == null ? null : find(ID, xml);
        }
        if (to.isEmpty()) {
            status = sent;
            if (sent == null) {
                roomStatus = null;
                joinId = null;
                directed.clear();
            }
        } else if (to.startsWith(Workload.ROOM + "@")) {
            roomStatus = sent;
        } else if (sent == null) {
            directed.remove(to);
        } else {
            directed.add(to);
        }
    }

    boolean isInCallOf(Peer bridge) {
        return directed.stream().anyMatch(to -> to.startsWith(CALL + bridge.address()));
    }

    private static String find(Pattern pattern, String xml) {
        Matcher matcher = pattern.matcher(xml);
        return matcher.find() ? matcher.group(1) : "";
    }
}
