package org.trestle.feature.ldap;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapSession;
import org.trestle.auth.ldap.LdapUser;
import org.trestle.auth.ldap.LdapUserProfile;
import org.trestle.base.crypto.Hmac;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Copies names and photos from a directory into vCards. A vCard is written only when these values change in the directory,
 * and its other properties are kept. Not thread-safe; blocks.
 */
final class ProfileSync {
    /** The maximum size of a photo. In Base64 it must fit into one stanza. */
    static final int MAX_PHOTO_BYTES = 128 << 10;

    /**
     * The table that records what was last copied into each account's vCard. It maps a bare JID to one byte that says
     * whether a photo was copied, followed by a digest of the copied values.
     */
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "ldap-profile";

    private static final String VCARD = "vcard-temp";
    private static final Logger LOG = LoggerFactory.getLogger(ProfileSync.class);

    private final Tables tables;
    private final AccountVCardUpdater vcards;
    private final String domain;

    /**
     * The LDAP entries that have not changed since their profiles were last read. They are skipped, so that photos are
     * not fetched in every synchronization.
     */
    private final Set<LdapUser> upToDate = new HashSet<>();

    ProfileSync(Tables tables, AccountVCardUpdater vcards, String domain) {
        this.tables = tables;
        this.vcards = vcards;
        this.domain = domain;
    }

    /**
     * Updates the users' vCards from the LDAP directory until {@code timeIsUp} returns true. Returns the number of
     * users who remain to be updated in the next run.
     */
    int run(LdapSession session, List<LdapUser> users, BooleanSupplier timeIsUp, List<String> problems)
            throws LdapFailure {
        upToDate.retainAll(new HashSet<>(users));
        List<String> failed = new ArrayList<>();
        String cause = "";
        int remaining = 0;
        for (LdapUser user : users) {
            Row copied = tables.get(TABLE, user.name() + "@" + domain);
            if (copied != null && upToDate.contains(user)) {
                continue;
            }
            if (timeIsUp.getAsBoolean()) {
                remaining++;
                continue;
            }
            LdapUserProfile profile = session.profile(user);
            try {
                if (profile != null) {
                    copy(BareJid.of(user.name(), domain), profile, copied);
                }
                upToDate.add(user);
            } catch (ConsoleException failure) {
                failed.add(user.name());
                cause = String.valueOf(failure.getMessage());
            }
        }
        if (!failed.isEmpty()) {
            problems.add("the vCards of " + SyncPlan.abbreviate(failed) + " could not be written: " + cause);
        }
        return remaining;
    }

    private void copy(BareJid account, LdapUserProfile profile, @Nullable Row copied) throws ConsoleException {
        boolean hasPhoto = profile.photo().length > 0 && profile.photo().length <= MAX_PHOTO_BYTES;
        String names =
                String.join("\n", account.toString(), profile.fullName(), profile.givenName(), profile.familyName());
        byte[] digest = Hmac.of("HmacSHA256", names.getBytes(StandardCharsets.UTF_8), profile.photo());
        byte[] summary = ByteBuffer.allocate(1 + digest.length)
                .put((byte) (hasPhoto ? 1 : 0))
                .put(digest)
                .array();
        if (copied != null && Arrays.equals(copied.value(), summary)) {
            return;
        }
        if (profile.photo().length > MAX_PHOTO_BYTES) {
            LOG.warn(
                    "the directory's photo of {} is larger than {} KiB and is not copied",
                    account,
                    MAX_PHOTO_BYTES >> 10);
        }
        // Replace the vCard's photo only if the directory has one, or if the previously copied photo was removed from
        // the directory. Otherwise keep the photo that the user set.
        boolean replacePhoto = hasPhoto || (copied != null && copied.value().length > 0 && copied.value()[0] == 1);
        LdapAccountWriter.await(vcards.merge(account, properties(profile, replacePhoto, hasPhoto)));
        LdapAccountWriter.await(tables.commit(
                Change.of().put(TABLE, account.toString(), summary).build()));
    }

    private static Element properties(LdapUserProfile profile, boolean replacePhoto, boolean hasPhoto) {
        Element.Builder vcard = Element.of("vCard", VCARD)
                .child("FN", profile.fullName())
                .child(Element.of("N", VCARD)
                        .child("FAMILY", profile.familyName())
                        .child("GIVEN", profile.givenName())
                        .build());
        if (replacePhoto) {
            vcard.child(Element.of("PHOTO", VCARD)
                    .child("BINVAL", hasPhoto ? Base64.getEncoder().encodeToString(profile.photo()) : "")
                    .build());
        }
        return vcard.build();
    }
}
