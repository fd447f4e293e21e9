package org.trestle.feature.federation.policy;

import java.util.Objects;
import org.trestle.protocol.stanza.Stanza;

/** A domain of this server and a remote domain. Each pair has one outbound link in the cluster. */
public record DomainPair(String local, String remote) {
    /** Returns the domains of an outbound stanza's sender and recipient. The stanza must have both addresses. */
    public static DomainPair ofOutbound(Stanza stanza) {
        return new DomainPair(
                Objects.requireNonNull(stanza.from()).domain(),
                Objects.requireNonNull(stanza.to()).domain());
    }

    /** Parses a {@link #key}. */
    public static DomainPair ofKey(String key) {
        int space = key.indexOf(' ');
        return new DomainPair(key.substring(0, space), key.substring(space + 1));
    }

    /** Returns the pair as text, for table keys and frames. */
    public String key() {
        return local + ' ' + remote;
    }
}
