package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.runtime.shell.ConsoleException;

final class SecretFileParserTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Grüße-1",
                "Grüße-1\n",
                "Grüße-1\r\n",
                "\uFEFFGrüße-1\r\n",
                "\n\nGrüße-1\n\n",
                "Grüße-1\nurl: x\n",
                "# Ansible managed\nGrüße-1\n",
                "#\n# a\n#\n\nGrüße-1",
                "// a\n; b\n% c\n-- d\nGrüße-1\n# e"
            })
    void readsTheFirstLineThatIsNoComment(String text) throws ConsoleException {
        assertEquals("Grüße-1", SecretFileParser.of(text.getBytes(StandardCharsets.UTF_8), "password", "file"));
        String unmarked = text.replace("\uFEFF", "");
        assertEquals("Grüße-1", SecretFileParser.of(unmarked.getBytes(StandardCharsets.UTF_16), "password", "file"));
        refuses(unmarked.getBytes(StandardCharsets.UTF_16LE), "UTF-16 needs a byte order mark");
        refuses(unmarked.getBytes(StandardCharsets.UTF_16BE), "UTF-16 needs a byte order mark");
    }

    @Test
    void rejectsAmbiguousInput() {
        refuses("Grüße-1\n".getBytes(Charset.forName("windows-1252")), "is not UTF-8");
        refuses("Grüße-1 \n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("\u200FGrüße-1\n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("Grüße-1\u00A0\n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("Password: Grüße-1".getBytes(StandardCharsets.UTF_8), "has a label");
        refuses(" \n".getBytes(StandardCharsets.UTF_8), "is empty");
        refuses(new byte[0], "the password is empty: no text in file");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "$ANSIBLE_VAULT;1.1;AES256\n3631",
                "# a\n$ANSIBLE_VAULT;1.2;AES256;prod\n3631",
                "!vault |\n  $ANSIBLE_VAULT;1.1;AES256",
                "-----BEGIN AGE ENCRYPTED FILE-----\nYQ==",
                "age-encryption.org/v1\n-> X25519 a",
                "-----BEGIN PGP MESSAGE-----\n\nYQ==",
                "{\n\"data\": \"ENC[AES256_GCM,data:YQ==]\"\n}",
                "\0GITCRYPT\0abc",
                "U2FsdGVkX1+abc",
                "{{ admin_password }}",
                "\"{{pw}}\"",
                "x-{{ .Values.pw }}",
                "{% if a %}\nb",
                "<%= @pw %>",
                "${PW}",
                "${{ secrets.PW }}",
                "$ADMIN_PASSWORD",
                "%PASSWORD%",
                "@SECRET@",
                "$(cat pw)",
                "<no value>",
                "op://vault/item/pw",
                "version https://git-lfs.github.com/spec/v1\noid a",
                "# Ansible managed\n",
                "// the secret goes here",
                "# a\n{{ pw }}"
            })
    void refusesEncryptedFilesTemplatesAndCommentsAsPasswordsAndAsKeys(String text) {
        byte[] file = text.getBytes(StandardCharsets.UTF_8);
        refuses(file, "the step that");
        assertThrows(ConsoleException.class, () -> SecretFileParser.key(file, "key", "file"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "#managed",
                "#Ansible managed",
                "Ansible managed",
                "/*\nnote\n*/",
                "<!--\nnote\n-->",
                "---",
                "{",
                "[default]",
                "user: admin",
                "USER=admin",
                "<<<<<<< HEAD",
                "-----BEGIN PRIVATE KEY-----",
                "null",
                "None"
            })
    void neverTakesAHeaderForTheSecret(String header) {
        refuses((header + "\nGrüße-1\n").getBytes(StandardCharsets.UTF_8), "file ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "username,password\nadmin,Grüße-1",
                "\"name\";\"password\"",
                "title,website,remarks\nops,example.com,Grüße-1",
                "password\nGrüße-1",
                "Trestle production\nlogin: ops\nPassword: Grüße-1",
                "====== Secret Path ======\nsecret/data/admin",
                "NAME     TYPE     DATA\nadmin    Opaque   1",
                "+--------+\n| Grüße-1 |",
                "| a | b |",
                "ADMIN_PASSWORD=",
                "PGPASSWORD=Grüße-1",
                "DB_PW = Grüße-1",
                "- password: Grüße-1",
                "data:\n  admin: Grüße-1",
                "Mot de passe : Grüße-1",
                "vault:secret/data/trestle#password",
                "arn:aws:secretsmanager:eu-west-1:1234:secret:trestle",
                "ssm:/production/trestle",
                "env:TRESTLE_ADMIN",
                "https://vault.example.com/v1/x",
                "/run/secrets/admin",
                "secret/data/trestle",
                "projects/123456/secrets/admin/versions/latest",
                "@Microsoft.KeyVault(SecretUri=https://a.example.net/secrets/b)",
                "Sensitive [value redacted]",
                "(sensitive value)",
                "[object Object]",
                "System.Security.SecureString",
                "map[password:Grüße-1]",
                "\"Xk7-real-pw\"",
                "b'Xk7realpw'",
                "{'pw': 'Grüße-1'}",
                "[{\"id\":1}]",
                "{\"errors\":[\"permission denied\"]}",
                "<Error><Code>AccessDenied</Code></Error>",
                "********",
                "***REDACTED***",
                "Error: admin is not in the password store.",
                "bash: vault: command not found",
                "No value found at secret/data/trestle",
                "404 page not found",
                "Vault is locked.",
                "Traceback (most recent call last):\n  File \"get.py\", line 1",
                "An error occurred (ExpiredToken) when calling the GetParameter operation: expired",
                "Unable to locate credentials. You can configure credentials by running \"aws configure\".",
                "Get \"https://vault.example.com/v1/x\": connection refused",
                "-n correct horse",
                "false",
                "ADMIN_PASSWORD",
                "TRESTLE_ADMIN_PW2=",
                "db2_pass=Xk7q",
                "declare -x PW=\"Xk7q\"",
                "set PW=Xk7q",
                "GrÃ¼ÃŸe-1",
                "Grüße-1\u001A",
                " Grüße-1"
            })
    void anAmbiguousFileIsRefusedUnlessItIsInUseOrInsistedOn(String text) throws ConsoleException {
        String line = text.lines().findFirst().orElseThrow();
        refuses(text.getBytes(StandardCharsets.UTF_8), "put the line '# verbatim' above it");
        assertEquals(
                line,
                SecretFileParser.read(text.getBytes(StandardCharsets.UTF_8), "password", "file")
                        .secret());
        assertEquals(line, of("# Ansible managed\r\n# verbatim\r\n" + text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "x",
                "secret",
                "admin-password",
                "alice's password",
                "the local password",
                "correct horse, battery staple!",
                "I <3 my (brown) horse",
                "Who let the dogs out?",
                "my p@ssword is $12 & longer",
                "WINTER_2024",
                "P@ssw0rd!",
                "Pa$$word#1",
                "Tr0ub4dor&3",
                "Winter,2024",
                "Dragon[42]",
                "!!!Summer2024!!!",
                "#x7Kq9vLm",
                "[x7=Kq9!vL]",
                "x7=Kq9!vLm2Tz@4pWc8&hN3sR",
                "пароль для сервера",
                "会议密码"
            })
    void acceptsWhatPeopleChoose(String password) throws ConsoleException {
        assertEquals(password, of(password));
        assertEquals(password, of(password + "\nurl: chat.example.com\n"));
    }

    @Test
    void aCommentCanBeInsistedOn() throws ConsoleException {
        assertEquals("# 1", of("# verbatim\n# 1\nurl: x"));
    }

    private static String of(String text) throws ConsoleException {
        return SecretFileParser.of(text.getBytes(StandardCharsets.UTF_8), "password", "file");
    }

    private static void refuses(byte[] file, String cause) {
        String message =
                String.valueOf(assertThrows(ConsoleException.class, () -> SecretFileParser.of(file, "password", "file"))
                        .getMessage());
        assertTrue(message.contains(cause), message);
        assertFalse(message.contains("e-1"), message);
    }
}
