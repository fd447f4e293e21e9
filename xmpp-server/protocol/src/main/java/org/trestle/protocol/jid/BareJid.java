package org.trestle.protocol.jid;

import org.jspecify.annotations.Nullable;

/** A JID of the form {@code local@domain}, such as an account or a room. */
public final class BareJid implements Jid {
    private final String local;
    private final String domain;
    private final String text;

    BareJid(String local, String domain) {
        this.local = local;
        this.domain = domain;
        this.text = local + '@' + domain;
    }

    /**
     * Parses a bare JID.
     *
     * @throws IllegalArgumentException if the text is not a JID of this form
     */
    public static BareJid of(String text) {
        if (Jid.of(text) instanceof BareJid bare) {
            return bare;
        }
        throw new IllegalArgumentException("'" + text + "' is not of the form local@domain");
    }

    /** Canonicalizes and joins the two parts. Throws IllegalArgumentException if either is invalid. */
    public static BareJid of(String local, String domain) {
        return new BareJid(JidParser.local(local), JidParser.domain(domain));
    }

    /** Returns this JID with a canonicalized resource. Throws IllegalArgumentException if the resource is invalid. */
    public FullJid withResource(String resource) {
        return new FullJid(this, JidParser.resource(resource));
    }

    @Override
    public String local() {
        return local;
    }

    @Override
    public String domain() {
        return domain;
    }

    @Override
    public @Nullable String resource() {
        return null;
    }

    @Override
    public BareJid bare() {
        return this;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof BareJid that && text.equals(that.text));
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
