package org.trestle.auth.csv;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the values that exports and spreadsheets write in place of a password. Importing one would lock the user
 * out, or give the account a password that anybody can guess.
 */
public final class PasswordFieldCheck {
    private static final String FORMAT_AS_TEXT = "format the column as text and enter the password again";
    private static final String PLAIN_TEXT = "the import needs the password in plain text";

    private record Rule(Pattern pattern, String problem) {
        Rule(String pattern, String problem) {
            this(Pattern.compile(pattern), problem);
        }
    }

    private static final List<Rule> RULES = List.of(
            new Rule(
                    "#(NAME\\?|NOM\\?|¿NOMBRE\\?|N/A|NV|(VALUE|WERT|VALEUR|REF|BEZUG|NUM|ZAHL|NULL|DIV/0|SPILL|ERROR)!)"
                            + "|Err:5\\d\\d|#{3,}",
                    "is a spreadsheet's error value; " + FORMAT_AS_TEXT),
            new Rule("\\d([.,]\\d+)?E\\+\\d{2,3}", "is a number that a spreadsheet has rounded; " + FORMAT_AS_TEXT),
            new Rule("=\".*\"", "is wrapped in a spreadsheet formula; remove the equals sign and the quotes"),
            new Rule("[“„].*[”“]", "is enclosed in typographic quotation marks; remove them"),
            new Rule("[*•●]+|(?i)[<\\[(](hidden|redacted)[>\\])]", "is masked; " + PLAIN_TEXT),
            new Rule(
                    "NULL|null|\\\\N|(?i:n/a)|NaN|None|[-–—]",
                    "is a placeholder for a missing value; enter a password"),
            new Rule(
                    "(\\$(1|2[abxy]?|5|6|y|apr1|argon2(i|d|id)|scrypt|pbkdf2[\\w-]*)\\$|pbkdf2_sha\\d+\\$"
                            + "|SCRAM-SHA-\\d+\\$|(?i:\\{(S?SHA\\d*|S?MD5|CRYPT|BCRYPT|ARGON2|PBKDF2|SCRAM)[\\w-]*})).{20,}",
                    "is a hash; " + PLAIN_TEXT),
            new Rule(
                    ".*(Ã[\\u00A0-\\u00BFŸœ–„‰]|â€|â‚¬).*",
                    "contains UTF-8 that was read as Windows-1252; open the original file as UTF-8 and export it again"));

    private PasswordFieldCheck() {}

    /** Returns why the field is not a password, without quoting it, or null if it may be one. */
    public static @Nullable String problem(String field) {
        for (Rule rule : RULES) {
            if (rule.pattern().matcher(field).matches()) {
                return "the password " + rule.problem() + " (if the value is intended, use \"xmpp user add\")";
            }
        }
        for (SecretLookalike kind : List.of(SecretLookalike.ENCRYPTED, SecretLookalike.TEMPLATE)) {
            if (kind.isIn(field)) {
                return "the password is " + kind.description() + "; " + PLAIN_TEXT;
            }
        }
        return null;
    }
}
