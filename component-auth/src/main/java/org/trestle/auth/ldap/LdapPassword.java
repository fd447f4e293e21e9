package org.trestle.auth.ldap;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What a user's entry tells about the password.
 *
 * @param marker changes when the password is changed or expires
 * @param tracked whether the marker changes only then; otherwise it changes with every attribute of the entry
 * @param previousValidUntil until when the directory also accepts the previous password, or null if it does not
 */
public record LdapPassword(
        String marker, boolean tracked, @Nullable Instant previousValidUntil) {}
