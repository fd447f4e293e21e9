package org.trestle.xmpp.handover;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/**
 * A call without a join between an address of a pool and one peer. No other instance can continue it.
 *
 * @param sid the ID of a Jingle session (XEP-0166), or an empty string for any other exchange, whose end only silence shows
 * @param requestId the ID of the first stanza while that is unanswered, and otherwise an empty string
 * @param isFromPeer whether the peer has sent that stanza, so that only the instance can answer it
 * @param isLocal whether the peer is a session of this cluster
 */
record DirectSession(
        Jid peer,
        String sid,
        Jid address,
        String requestId,
        boolean isFromPeer,
        String instance,
        boolean isLocal,
        Instant changed) {
    /** No JID begins with this character, so the keys differ from those of the seats. */
    static final String KEY_PREFIX = "/";

    static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(15);
    private static final Duration SILENCE_TIMEOUT = RENEWAL_INTERVAL.plusSeconds(30);

    /** The cluster does not learn when the stream of another server's user ends. */
    private static final Duration REMOTE_TIMEOUT = Duration.ofHours(12);

    static String keyOf(Jid peer, String sid) {
        return KEY_PREFIX + peer.bare() + ' ' + sid;
    }

    String key() {
        return keyOf(peer, sid);
    }

    boolean isJingle() {
        return !sid.isEmpty();
    }

    boolean isEstablished() {
        return isJingle() && requestId.isEmpty();
    }

    DirectSession renewed(Instant now) {
        return new DirectSession(peer, sid, address, "", isFromPeer, instance, isLocal, now);
    }

    boolean isAnsweredBy(String id, boolean isAnswerFromPeer) {
        return !requestId.isEmpty() && requestId.equals(id) && isFromPeer != isAnswerFromPeer;
    }

    /** Returns the session after a further request. The side that has offered a Jingle session cannot establish it. */
    DirectSession followedBy(DirectSession next, Instant now) {
        if (!instance.equals(next.instance)) {
            return next;
        }
        return isJingle() && !isEstablished() && isFromPeer == next.isFromPeer ? this : next.renewed(now);
    }

    boolean hasPeerGone(Cluster cluster) {
        return isLocal
                && cluster.directory().binding(peer.bare().toString(), Objects.requireNonNull(peer.resource())) == null;
    }

    boolean hasExpired(Instant now) {
        return !(isEstablished() && isLocal)
                && changed.plus(isEstablished() ? REMOTE_TIMEOUT : SILENCE_TIMEOUT)
                        .isBefore(now);
    }

    /** Returns the request that ends a Jingle session in the bridge's name. */
    Iq termination(String id, String text) {
        Element reason = Element.of("reason", AddressUse.JINGLE)
                .child(Element.of("gone", AddressUse.JINGLE).build())
                .child("text", text)
                .build();
        Element.Builder jingle = Element.of("jingle", AddressUse.JINGLE)
                .attribute("action", "session-terminate")
                .attribute("sid", sid)
                .child(reason);
        return Iq.of(Iq.Type.SET, address, peer, id, jingle.build());
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(peer.toString());
        out.writeUTF(sid);
        out.writeUTF(address.toString());
        out.writeUTF(requestId);
        out.writeBoolean(isFromPeer);
        out.writeUTF(instance);
        out.writeBoolean(isLocal);
        out.writeLong(changed.toEpochMilli());
    }

    static DirectSession read(DataInputStream in) throws IOException {
        return new DirectSession(
                Jid.of(in.readUTF()),
                in.readUTF(),
                Jid.of(in.readUTF()),
                in.readUTF(),
                in.readBoolean(),
                in.readUTF(),
                in.readBoolean(),
                Instant.ofEpochMilli(in.readLong()));
    }
}
