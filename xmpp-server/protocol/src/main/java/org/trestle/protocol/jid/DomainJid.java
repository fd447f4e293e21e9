package org.trestle.protocol.jid;

import org.jspecify.annotations.Nullable;

/** A JID of the form {@code domain} or {@code domain/resource}: a server, a component, or a resource of one. */
public final class DomainJid implements Jid {
    private final String domain;
    private final @Nullable String resource;
    private final String text;

    DomainJid(String domain, @Nullable String resource) {
        this(domain, resource, resource == null ? domain : domain + '/' + resource);
    }

    private DomainJid(String domain, @Nullable String resource, String text) {
        this.domain = domain;
        this.resource = resource;
        this.text = text;
    }

    /**
     * Wraps a text that is no JID, as the sender of the error that says so. Its domain is the reserved name {@code invalid}
     * (RFC 6761 6.4).
     */
    public static DomainJid malformed(String text) {
        return new DomainJid("invalid", null, text);
    }

    @Override
    public boolean isStandard() {
        return Jid.super.isStandard() && (resource != null || text.equals(domain));
    }

    /**
     * Parses a JID without a localpart.
     *
     * @throws IllegalArgumentException if the text is not a JID of this form
     */
    public static DomainJid of(String text) {
        if (Jid.of(text) instanceof DomainJid domain) {
            return domain;
        }
        throw new IllegalArgumentException("'" + text + "' is not a domain");
    }

    @Override
    public String domain() {
        return domain;
    }

    @Override
    public @Nullable String local() {
        return null;
    }

    @Override
    public @Nullable String resource() {
        return resource;
    }

    @Override
    public DomainJid bare() {
        return resource == null ? this : new DomainJid(domain, null);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof DomainJid that && text.equals(that.text));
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
