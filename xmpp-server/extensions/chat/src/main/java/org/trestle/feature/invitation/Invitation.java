package org.trestle.feature.invitation;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * What a link permits. The link's token is not part of it.
 *
 * @param account the bare JID that is reserved for the invitee, or whose password is reset; null if the invitee chooses
 * @param issuer the account on whose credential the link depends: the inviting user, or the account of a reset link
 * @param groups the IDs of the groups that a new account joins
 * @param creator the administrator or operator whose command has created the link; null for the node's own socket, for an
 *     XMPP client, and for an earlier release
 */
record Invitation(
        Kind kind,
        String domain,
        @Nullable String account,
        @Nullable Issuer issuer,
        List<String> groups,
        String note,
        Instant expires,
        @Nullable AdministratorCredential creator) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The names are part of the encoding. */
    enum Kind {
        /** Creates an account. */
        ACCOUNT,
        /** Makes the invitee a contact of the issuer. */
        CONTACT,
        /** Makes the invitee a contact of the issuer, and creates an account if the invitee has none. */
        CONTACT_OR_ACCOUNT,
        /** Replaces the password of an account. */
        RESET;

        boolean createsAccount() {
            return this == ACCOUNT || this == CONTACT_OR_ACCOUNT;
        }

        boolean addsContact() {
            return this == CONTACT || this == CONTACT_OR_ACCOUNT;
        }

        String value() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A link ends when this credential is revoked, or when the account with this identity is deleted. */
    record Issuer(String jid, long identity, LoginCredential credential) {}

    Invitation {
        groups = List.copyOf(groups);
    }

    /** Returns the user who becomes the invitee's contact, or null. */
    @Nullable
    String contact() {
        return kind.addsContact() && issuer != null ? issuer.jid() : null;
    }

    /** Returns the URI that a client opens (XEP-0445 2, XEP-0379 3.2). */
    String uri(String token) {
        String contact = contact();
        return contact == null
                ? "xmpp:" + escaped(account == null ? domain : account) + "?register;preauth=" + token
                : "xmpp:" + escaped(contact) + "?roster;preauth=" + token + (kind.createsAccount() ? ";ibr=y" : "");
    }

    /** Percent-encodes a bare JID or a domain (RFC 5122 2.2). */
    static String escaped(String jid) {
        return URLEncoder.encode(jid, StandardCharsets.UTF_8).replace("%40", "@");
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(kind.name());
            out.writeUTF(domain);
            out.writeUTF(account == null ? "" : account);
            out.writeUTF(issuer == null ? "" : issuer.jid());
            if (issuer != null) {
                out.writeLong(issuer.identity());
                out.writeUTF(issuer.credential().encode());
            }
            out.writeShort(groups.size());
            for (String group : groups) {
                out.writeUTF(group);
            }
            out.writeUTF(note);
            out.writeLong(expires.getEpochSecond());
            // Old rows end here.
            if (creator != null) {
                creator.encode(out);
            }
        });
    }

    static Invitation decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            Kind kind = Kind.valueOf(in.readUTF());
            String domain = in.readUTF();
            String account = in.readUTF();
            String jid = in.readUTF();
            Issuer issuer = jid.isEmpty() ? null : new Issuer(jid, in.readLong(), LoginCredential.decode(in.readUTF()));
            List<String> groups = new ArrayList<>();
            for (int left = in.readUnsignedShort(); left > 0; left--) {
                groups.add(in.readUTF());
            }
            String note = in.readUTF();
            Instant expires = Instant.ofEpochSecond(in.readLong());
            AdministratorCredential creator = in.available() == 0 ? null : AdministratorCredential.decode(in);
            return new Invitation(
                    kind, domain, account.isEmpty() ? null : account, issuer, groups, note, expires, creator);
        });
    }
}
