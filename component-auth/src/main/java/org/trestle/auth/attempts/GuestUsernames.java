package org.trestle.auth.attempts;

import java.security.SecureRandom;
import java.util.Locale;
import java.util.regex.Pattern;

/** The names of the guest accounts that the server creates for calls. Such an account also has a generated password. */
public final class GuestUsernames {
    private static final long ID_BOUND = 1_000_000_000_000L;
    private static final Pattern JID = Pattern.compile("guest[0-9]{12}@.+");

    private GuestUsernames() {}

    public static String generate(SecureRandom random) {
        return String.format(Locale.ROOT, "guest%012d", random.nextLong(ID_BOUND));
    }

    /** Returns whether the localpart of a bare JID has the form of a generated name. */
    public static boolean isGenerated(String jid) {
        return JID.matcher(jid).matches();
    }
}
