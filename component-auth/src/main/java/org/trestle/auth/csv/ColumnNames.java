package org.trestle.auth.csv;

import com.google.common.base.CharMatcher;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The column names that exports use for addresses and passwords, in normalized form. */
public final class ColumnNames {
    /**
     * The parts of a column name that are ignored: non-letters, and the annotations that Google Workspace and Microsoft
     * Entra ID add, such as "[Required]" or "[passwordProfile] Required".
     */
    private static final Pattern IGNORED =
            Pattern.compile("\\[(passwordprofile|userprincipalname)]|\\brequired\\b|[^\\p{L}]");

    private static final Pattern ANNOTATION = Pattern.compile("\\[[^\\[\\]]*+]");

    private static final Pattern NUMBERED_WORD = Pattern.compile("\\S*\\d[^\\s\\p{L}\\d]*+");

    private static final CharMatcher DIGIT = CharMatcher.inRange('0', '9');

    static final Set<String> JID = names("jid, xmpp, jabber, jabber id, xmpp address, xmpp id, bare jid");

    static final Set<String> USER = names("""
            user, user name, user id, login, login name, account, account name, user principal name,
            benutzer, benutzername, konto, utilisateur, nom d'utilisateur, identifiant, compte, usuario, cuenta,
            المستخدم, اسم المستخدم, الحساب, کاربر, نام کاربری, حساب, 帳號, 使用者, 使用者名稱, 账号, 用户名""");

    static final Set<String> MAIL = names("""
            address, email, mail, email address, mail address, primary email, adresse, e-mail-adresse, courriel,
            adresse e-mail, correo, correo electrónico, البريد الإلكتروني, البريد الالكتروني, ایمیل, 電子郵件, 邮箱""");

    /** The console's own label for a JID. Unlike the other names in {@link #MAIL}, it does not speak of mail. */
    static final Set<String> PLAIN_ADDRESS = names("address, adresse");

    /** The names of a column of login names, which need not have a domain. */
    static final Set<String> LOGIN = Stream.concat(
                    USER.stream(),
                    names(
                            "sAMAccountName, uid, login id, logon name, user logon name, user login, local part, anmeldename")
                            .stream())
            .collect(Collectors.toUnmodifiableSet());

    /** All names of an address column. */
    public static final Set<String> ADDRESS =
            Stream.of(JID, USER, MAIL).flatMap(Set::stream).collect(Collectors.toUnmodifiableSet());

    /** The names of a column of contacts. */
    public static final Set<String> CONTACT = names("""
            contact, contacts, contact jid, contact address, contact email, kontakt, kontakte, friend, friends, buddy""");

    /**
     * The names of a password column. They must match completely, because "Password hint" and "Password expires" hold
     * no passwords.
     */
    static final Set<String> PASSWORD = names("""
            password, passwords, pass, passwd, pwd, pw, passphrase, secret, initial password, new password,
            temporary password, temp password, user password, xmpp password, passwort, kennwort, mot de passe, mdp,
            contraseña, clave, senha, wachtwoord, hasło, пароль, كلمة المرور, كلمة السر, رمز عبور, گذرواژه, کلمه عبور,
            密碼, 密码, パスワード, 비밀번호""");

    private ColumnNames() {}

    /** Returns the normalized names of a heading: "E-Mail" becomes email, and "Contact 2" becomes contact. */
    static List<String> of(CsvRow heading) {
        return heading.fields().stream().map(ColumnNames::normalized).toList();
    }

    /** Returns whether a field of the row is one of the names. A word such as user1 or password1 is a value, and no name. */
    static boolean hasAny(CsvRow row, Set<String> names) {
        return row.fields().stream()
                .anyMatch(field -> names.contains(normalized(field))
                        && !NUMBERED_WORD.matcher(field).matches());
    }

    /** Returns whether a row has the same names as a heading. It must also have the same digits, which values often have. */
    static boolean isRepetition(CsvRow row, CsvRow heading) {
        return row.fields().size() == heading.fields().size()
                && IntStream.range(0, row.fields().size()).allMatch(column -> {
                    String field = row.field(column);
                    String name = heading.field(column);
                    return !field.contains("@")
                            && normalized(field).equals(normalized(name))
                            && DIGIT.retainFrom(field).equals(DIGIT.retainFrom(name));
                });
    }

    static String normalized(String name) {
        return IGNORED.matcher(Normalizer.normalize(name, Normalizer.Form.NFKD).toLowerCase(Locale.ROOT))
                .replaceAll("");
    }

    /** Also removes annotations such as "[READ ONLY]". That does not suit the name of a password, as "[hashed]" shows. */
    static String withoutAnnotations(String name) {
        return normalized(ANNOTATION.matcher(name).replaceAll(""));
    }

    static Set<String> names(String list) {
        return Arrays.stream(list.split(",", -1)).map(ColumnNames::normalized).collect(Collectors.toUnmodifiableSet());
    }
}
