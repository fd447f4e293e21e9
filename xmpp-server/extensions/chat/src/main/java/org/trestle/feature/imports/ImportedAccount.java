package org.trestle.feature.imports;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.protocol.jid.BareJid;

/**
 * An account of another server, which a source fills in from one or several records. With neither a password nor SCRAM
 * keys, it cannot log in until an operator sets a password. Not thread-safe.
 */
public final class ImportedAccount {
    /** Matches the hash formats of crypt(3) and of LDAP. Such a value would otherwise become the password. */
    private static final Pattern PASSWORD_HASH = Pattern.compile(
            "(\\$([156y]|2[abxy]?|7|apr1|argon2\\w*|scrypt|pbkdf2[\\w-]*)\\$|\\{[A-Z][A-Z0-9_-]+})\\S{20,}");

    /** The first version of {@code ejabberdctl ban_account} replaces the password with a text that starts like this. */
    private static final String BANNED_PASSWORD_PREFIX = "BANNED_ACCOUNT--";

    private final BareJid jid;
    private final List<ScramKey> keys = new ArrayList<>(1);
    private final List<ScramKey> alternateKeys = new ArrayList<>(0);
    private @Nullable String password;
    private boolean disabled;
    private boolean admin;
    private boolean hasUnknownSettings;

    public ImportedAccount(BareJid jid) {
        this.jid = jid;
    }

    /** Sets the password in plain text. An empty one is ignored. */
    public void setPassword(String text) {
        if (text.startsWith(BANNED_PASSWORD_PREFIX)) {
            disable();
        } else if (PASSWORD_HASH.matcher(text).matches()) {
            throw new IllegalArgumentException("it is a hash in a format other than SCRAM");
        } else if (!text.isEmpty()) {
            password = text;
        }
    }

    public void addKey(ScramKey key) {
        ScramKey earlier = keys.stream()
                .filter(each -> each.hash() == key.hash())
                .findFirst()
                .orElse(null);
        if (earlier == null) {
            keys.add(key);
        } else if (!earlier.version().equals(key.version())) {
            // One of the two may belong to a password that was changed because it had been stolen.
            markUnknownSettings();
            throw new IllegalArgumentException(
                    "the input has two different keys for " + key.hash().mechanism());
        }
    }

    /** Adds a key for the second form of the password; see {@link ScramKeys#alternate}. */
    public void addAlternateKey(ScramKey key) {
        alternateKeys.add(key);
    }

    public void disable() {
        disabled = true;
    }

    public void makeAdmin() {
        admin = true;
    }

    /** Notes that the account has a setting which this release does not know, and which may therefore be a restriction. */
    public void markUnknownSettings() {
        hasUnknownSettings = true;
    }

    public BareJid jid() {
        return jid;
    }

    public boolean isDisabled() {
        return disabled;
    }

    public boolean hasUnknownSettings() {
        return hasUnknownSettings;
    }

    /** @param forceDisabled whether to disable the account even if the input does not say so */
    public AccountImportExport.Entry entry(boolean forceDisabled) {
        return new AccountImportExport.Entry(
                jid.toString(), password, keys, alternateKeys, disabled || forceDisabled, admin);
    }
}
