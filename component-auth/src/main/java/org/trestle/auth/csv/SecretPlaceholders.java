package org.trestle.auth.csv;

import java.util.regex.Pattern;

/**
 * Recognizes the texts that deployment tools leave in place of a secret. Anybody can guess them, so none may become a
 * credential. The patterns are narrow enough for the output of a password generator to pass.
 */
public final class SecretPlaceholders {
    /** Only the beginning of a text is examined, which limits the cost of the patterns. */
    private static final int EXAMINED_CHARS = 4096;

    private static final Pattern ENCRYPTED = Pattern.compile(
            String.join(
                    "|",
                    "\\$ANSIBLE_VAULT;",
                    "^!vault\\b",
                    "ENC\\[(AES|PKCS7|GPG)",
                    "^ENC\\(.*\\)$",
                    "^\\{cipher}",
                    "-----BEGIN (AGE ENCRYPTED FILE|PGP MESSAGE|PKCS7|CMS)",
                    "^age-encryption\\.org/",
                    "\\x00GITCRYPT",
                    "^(Salted__|U2FsdGVkX1)",
                    "^vault:v\\d+:"),
            Pattern.MULTILINE);

    private static final Pattern TEMPLATE = Pattern.compile(String.join(
            "|",
            // These are the forms of Jinja, Go, ERB and the shells.
            "^\\$?\\{\\{.*}}$",
            "^[$#%]\\{[\\w:./ -]+}$",
            "^\\$\\{.*}$",
            "\\{\\{-?( |[\\w.]{3,}}})",
            "\\{%-? ",
            "<%[=-]? ",
            "^<%.*%>$",
            "\\$\\{[A-Za-z_]\\w{3,}(:?[-?=].*)?}",
            "^\\$\\(\\w{2,}( .*)?\\)$",
            "^\\(\\([\\w./-]+\\)\\)$",
            // A variable without brackets counts only if its name says that it holds a secret.
            "^(?i:(\\$(env:)?|%|@+|__)(\\w+_)?(password|passwd|passcode|passphrase|pass|pw|secret|token|key)(_[a-z_]+)?(%|@+|__)?)$",
            // Manuals write <password>, and Go writes <no value>.
            "^<([a-z _-]+|[A-Z _-]+)>$",
            "^VARIABLE IS NOT DEFINED",
            "^(op|ref\\+\\w+)://",
            "^version https://git-lfs"));

    private static final Pattern COMMENT = Pattern.compile("(#+|//+|;+|%+|--)(\\s.*)?");
    private static final Pattern QUOTED = Pattern.compile("^([\"'])(.+)\\1$");

    private SecretPlaceholders() {}

    /** Returns whether a text of any number of lines is the output of an encryption tool. */
    public static boolean isEncrypted(String text) {
        return ENCRYPTED.matcher(beginning(text)).find();
    }

    public static boolean isTemplate(String line) {
        return TEMPLATE.matcher(QUOTED.matcher(beginning(line)).replaceFirst("$2"))
                .find();
    }

    /** A word that only begins with a comment's marker, such as {@code #x7Kq}, is not a comment. */
    public static boolean isComment(String line) {
        return COMMENT.matcher(beginning(line)).matches();
    }

    private static String beginning(String text) {
        return text.substring(0, Math.min(text.length(), EXAMINED_CHARS));
    }
}
