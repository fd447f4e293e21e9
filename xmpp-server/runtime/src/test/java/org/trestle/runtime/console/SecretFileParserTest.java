package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.stream.Collectors;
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
        assertEquals("Grüße-1", SecretFileParser.of(text.getBytes(StandardCharsets.UTF_16LE), "password", "file"));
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
        assertThrows(ConsoleException.class, () -> SecretFileParser.allLines(file, "key", "file"));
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

    @Test
    void acceptsGeneratedPasswords() throws ConsoleException {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            String password = random.ints(12 + i % 20, '!', '~' + 1)
                    .mapToObj(Character::toString)
                    .collect(Collectors.joining());
            assertEquals(
                    password,
                    SecretFileParser.of((password + "\n").getBytes(StandardCharsets.UTF_8), "password", password));
        }
    }

    private static void refuses(byte[] file, String cause) {
        String message =
                String.valueOf(assertThrows(ConsoleException.class, () -> SecretFileParser.of(file, "password", "file"))
                        .getMessage());
        assertTrue(message.contains(cause), message);
        assertFalse(message.contains("e-1"), message);
    }
}
