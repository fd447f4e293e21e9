package org.trestle.auth.csv;

import java.text.Normalizer;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The column names that exports use for addresses and passwords, in normalized form. */
public final class ColumnNames {
    /**
     * The parts of a column name that are ignored: non-letters, and the annotations that Google Workspace and Microsoft
     * Entra ID add, such as "[Required]" or "[passwordProfile] Required".
     */
    private static final Pattern IGNORED =
            Pattern.compile("\\[(passwordprofile|userprincipalname)]|\\brequired\\b|[^\\p{L}]");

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

    static String normalized(String name) {
        return IGNORED.matcher(Normalizer.normalize(name, Normalizer.Form.NFKD).toLowerCase(Locale.ROOT))
                .replaceAll("");
    }

    private static Set<String> names(String list) {
        return Arrays.stream(list.split(",", -1)).map(ColumnNames::normalized).collect(Collectors.toUnmodifiableSet());
    }
}
