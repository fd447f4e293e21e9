package org.trestle.auth.scram;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A generated password that is valid for one device of an account.
 *
 * <p>A SCRAM server sends one salt before it knows which password the client has. All device passwords therefore use the
 * salts and iteration counts of the account's own keys. Sharing a salt is safe, because the passwords are random.
 *
 * @param id a random, public name that is never reused
 * @param name what the user calls the device
 * @param expiry when the password of a browser's session ends; null for the password of a client, which lasts until it is revoked
 */
public record DevicePassword(
        String id, String name, Instant created, @Nullable Instant expiry, ScramKeys keys) {
    /** No version of a SCRAM key or of a directory's password begins like this. */
    private static final String VERSION_PREFIX = "device-password:";

    /** Returns the value that stands for this password in {@link Credentials#passwordVersions}. */
    public String version() {
        return VERSION_PREFIX + id;
    }

    /** Returns the ID of the device password that has this version, or an empty string for any other kind of password. */
    public static String idOf(String passwordVersion) {
        return passwordVersion.startsWith(VERSION_PREFIX) ? passwordVersion.substring(VERSION_PREFIX.length()) : "";
    }

    public boolean isExpired(Instant now) {
        return expiry != null && !now.isBefore(expiry);
    }
}
