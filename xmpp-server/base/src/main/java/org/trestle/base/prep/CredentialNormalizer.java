package org.trestle.base.prep;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import rocks.xmpp.precis.PrecisProfiles;

/**
 * Prepares user input for storage and comparison. Every method throws {@link IllegalArgumentException} with an
 * explanation if the text is invalid. The explanation never quotes a password.
 */
public final class CredentialNormalizer {

    /** Maximum size of a local part, a domain or a password (RFC 7622 section 3.1). */
    public static final int LIMIT_OCTETS = 1023;

    private static final int LIMIT_LABEL = 63;
    private static final String FORBIDDEN_IN_LOCAL_PART = "\"&'/:<>@";

    private CredentialNormalizer() {}

    /**
     * Prepares the local part of a JID: UsernameCaseMapped, with eight more characters excluded (RFC 7622 section 3.3).
     */
    public static String username(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the user name is empty");
        }
        String prepared = isPlainAscii(text) ? text.toLowerCase(Locale.ROOT) : caseMapped(text);
        // The excluded characters are checked after the mapping, because it turns a full-width @ into @.
        requireNoStructure(prepared);
        return limited(prepared, "user name");
    }

    private static void requireNoStructure(String username) {
        for (int i = 0; i < username.length(); i++) {
            if (FORBIDDEN_IN_LOCAL_PART.indexOf(username.charAt(i)) >= 0) {
                throw new IllegalArgumentException("a user name must not contain " + username.charAt(i));
            }
        }
    }

    /** Prepares a password as {@link OpaqueStringProfile}. */
    public static String password(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the password is empty");
        }
        try {
            return limited(OpaqueStringProfile.enforced(text), "password");
        } catch (IllegalArgumentException notValid) {
            throw new IllegalArgumentException("the password cannot be used: " + notValid.getMessage());
        }
    }

    /**
     * Prepares the domain of an account's JID (RFC 7622 section 3.2) as lower-case Unicode labels. IPv6 addresses are
     * rejected.
     */
    public static String domain(String text) {
        String name = text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
        String prepared = isPlainAscii(name) && !name.toLowerCase(Locale.ROOT).contains("xn--")
                ? name.toLowerCase(Locale.ROOT)
                : unicode(name);
        prepared.chars().forEach(CredentialNormalizer::checkDomainCharacter);
        for (String label : prepared.split("\\.", -1)) {
            if (label.isEmpty() || label.length() > LIMIT_LABEL || label.startsWith("-") || label.endsWith("-")) {
                throw new IllegalArgumentException("a label of a domain has 1 to " + LIMIT_LABEL
                        + " characters and no hyphen at its ends, unlike \"" + shortened(label) + "\"");
            }
        }
        return limited(prepared, "domain");
    }

    /** Prepares a bare JID, {@code user@domain}, without a resource. */
    public static String bareJid(String text) {
        int at = text.indexOf('@');
        if (at < 0) {
            throw new IllegalArgumentException(
                    "a user's JID has the form user@domain, not \"" + shortened(text) + "\"");
        }
        if (text.indexOf('/') >= 0) {
            throw new IllegalArgumentException("an account's JID has no resource: drop everything from the / on");
        }
        return username(text.substring(0, at)) + "@" + domain(text.substring(at + 1));
    }

    /** Returns whether untrusted text, once normalised, equals the given normalised bare JID. */
    public static boolean isBareJid(String text, String jid) {
        try {
            return bareJid(text).equals(jid);
        } catch (IllegalArgumentException notAJid) {
            return false;
        }
    }

    /** Truncates untrusted text and replaces its control characters, for use in a message or a log line. */
    public static String shortened(String text) {
        String visible = text.length() <= 64 ? text : text.substring(0, 64) + "...";
        return visible.replaceAll("\\p{C}", "?");
    }

    private static String unicode(String domain) {
        try {
            return UnicodeDomain.of(domain);
        } catch (IllegalArgumentException notValid) {
            throw new IllegalArgumentException(
                    "the domain " + shortened(domain) + " cannot be used: " + notValid.getMessage());
        }
    }

    private static void checkDomainCharacter(int character) {
        boolean letterOrDigit = Character.isLetterOrDigit(character) || character > 127;
        if (!letterOrDigit && "-._".indexOf(character) < 0) {
            throw new IllegalArgumentException("a domain must not contain \"" + Character.toString(character) + "\"");
        }
    }

    private static boolean isPlainAscii(String text) {
        return text.chars().allMatch(character -> character > 32 && character < 127);
    }

    private static String caseMapped(String username) {
        String prepared;
        try {
            prepared = PrecisProfiles.USERNAME_CASE_MAPPED.enforce(username);
        } catch (IllegalArgumentException notValid) { // The library's message is not suitable for operators.
            throw new IllegalArgumentException("the user name contains a character that is not allowed in it");
        }
        if (!prepared.codePoints().allMatch(Unicode13Repertoire::has)) {
            throw new IllegalArgumentException("the user name contains a letter that is too new for some nodes");
        }
        return prepared;
    }

    private static String limited(String text, String subject) {
        if (text.getBytes(StandardCharsets.UTF_8).length > LIMIT_OCTETS) {
            throw new IllegalArgumentException("the " + subject + " is longer than " + LIMIT_OCTETS + " octets");
        }
        return text;
    }
}
