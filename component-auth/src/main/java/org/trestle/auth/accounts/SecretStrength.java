package org.trestle.auth.accounts;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.SecretLookalike;
import org.trestle.base.prep.CredentialNormalizer;

/**
 * How easily a secret can be guessed. The doctor reports every stored secret that is not {@link #ACCEPTABLE}, and operators,
 * administrators and components cannot get such a secret.
 */
public enum SecretStrength {
    /** The predictable output of a tool. */
    PLACEHOLDER,
    WEAK,
    ACCEPTABLE;

    private static final int MIN_CHARS = 8;

    private static final List<String> COMMON_HEADERS = List.of(
            "$ANSIBLE_VAULT;1.1;AES256",
            "# Ansible managed",
            "#",
            "{",
            "---",
            "Ansible managed",
            "!vault |",
            "-----BEGIN AGE ENCRYPTED FILE-----",
            "-----BEGIN PGP MESSAGE-----",
            "null",
            "{{ password }}",
            "{{ admin_password }}",
            "${ADMIN_PASSWORD}",
            "ADMIN_PASSWORD=",
            "username,password",
            "====== Secret Path ======");
    private static final List<String> COMMON_PASSWORDS =
            List.of("admin", "password", "changeme", "secret", "trestle", "test", "1234", "123456", "12345678");

    /** @param owner the name or the JID to which the secret belongs */
    public static SecretStrength of(String owner, String secret) {
        SecretStrength strength = ofPin(owner, secret);
        return strength == ACCEPTABLE && secret.length() < MIN_CHARS ? WEAK : strength;
    }

    /** Like {@link #of}, for a secret that may be short. */
    public static SecretStrength ofPin(String owner, String secret) {
        if (SecretLookalike.isGuessable(secret)) {
            return PLACEHOLDER;
        }
        boolean weak = COMMON_PASSWORDS.contains(secret.toLowerCase(Locale.ROOT))
                || secret.equalsIgnoreCase(owner)
                || secret.equalsIgnoreCase(localPart(owner))
                || secret.chars().distinct().count() == 1;
        return weak ? WEAK : ACCEPTABLE;
    }

    /** Returns the values with which a password is compared if only its hash is known. */
    public static Set<String> guesses(String owner) {
        Set<String> guesses = new LinkedHashSet<>(COMMON_PASSWORDS);
        guesses.addAll(COMMON_HEADERS);
        guesses.addAll(List.of(localPart(owner), "{{ " + localPart(owner) + "_password }}"));
        return guesses;
    }

    /**
     * Returns why an operator or an administrator cannot have this password, or null if it can. An invalid password is left
     * to the check of its syntax.
     */
    public static @Nullable String refusal(String owner, String password) {
        String prepared;
        try {
            prepared = CredentialNormalizer.password(password);
        } catch (IllegalArgumentException invalid) {
            return null;
        }
        return switch (of(owner, prepared)) {
            case PLACEHOLDER -> refusalBecause(owner, "it is a header, a template or other output of a tool");
            case WEAK -> refusalBecause(owner, "it is weak");
            case ACCEPTABLE -> null;
        };
    }

    /** Returns why a call bridge or a gateway cannot get this secret, or null if it can. */
    public static @Nullable String refusalForComponent(String name, String secret) {
        return of(name, secret) == ACCEPTABLE
                ? null
                : "the secret of " + name + " is easy to guess; choose at least " + MIN_CHARS
                        + " characters that are not a common password, the name, one repeated character or the output of a tool";
    }

    private static String refusalBecause(String owner, String reason) {
        return "the password of " + owner + " would open the administration, but " + reason + "; choose at least "
                + MIN_CHARS + " characters that are not a common password, the user's name or one repeated character";
    }

    private static String localPart(String owner) {
        return owner.replaceFirst("@.*", "");
    }
}
