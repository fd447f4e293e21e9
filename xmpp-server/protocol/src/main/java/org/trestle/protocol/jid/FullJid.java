package org.trestle.protocol.jid;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A JID of the form {@code local@domain/resource}: a session of an account, or an occupant of a room. */
public final class FullJid implements Jid {
    private final BareJid bareJid;
    private final String resource;
    private final String text;
    private volatile byte @Nullable [] encoded;

    FullJid(BareJid bareJid, String resource) {
        this.bareJid = bareJid;
        this.resource = resource;
        this.text = bareJid.toString() + '/' + resource;
    }

    /** Returns the cached encoding of this JID for the stanza writer. The array is shared and must not be modified. */
    public byte[] encoded(Function<String, byte[]> encoder) {
        byte[] known = encoded;
        if (known == null) {
            known = encoder.apply(text);
            encoded = known;
        }
        return known;
    }

    public BareJid bareJid() {
        return bareJid;
    }

    @Override
    public BareJid bare() {
        return bareJid;
    }

    @Override
    public String local() {
        return bareJid.local();
    }

    @Override
    public String domain() {
        return bareJid.domain();
    }

    @Override
    public String resource() {
        return resource;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof FullJid that && text.equals(that.text));
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }
}
