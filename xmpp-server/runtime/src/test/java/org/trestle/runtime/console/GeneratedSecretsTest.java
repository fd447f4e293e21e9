package org.trestle.runtime.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The passwords of common generators are read exactly, with and without notes. A random text can have a second reading by
 * chance, so a generator with arbitrary punctuation has a limit on refusals. {@code -Dtrestle.seed} selects other passwords.
 */
final class GeneratedSecretsTest {
    private static final int PASSWORDS = Integer.getInteger("trestle.passwords", 10_000);
    private static final String LOWER = "abcdefghijklmnopqrstuvwxyz";
    private static final String ALPHANUMERIC = LOWER + LOWER.toUpperCase(Locale.ROOT) + "0123456789";
    private static final String PRINTABLE =
            IntStream.rangeClosed('!', '~').mapToObj(Character::toString).collect(Collectors.joining());
    private static final List<String> WORDS = List.of(
            "anchor",
            "basket",
            "cider",
            "dolphin",
            "ember",
            "fox",
            "glacier",
            "harvest",
            "island",
            "jungle",
            "lantern",
            "meadow",
            "nutmeg",
            "orbit",
            "pebble",
            "ribbon",
            "strength",
            "timber",
            "velvet",
            "walnut");
    private static final List<String> NOTES = List.of(
            "",
            "\n",
            "\nurl: chat.example.com\n",
            "\r\nlogin: ops\r\nhttps://example.com/\r\n",
            "\n---\nuser: ops\n",
            "\nops@example.com\n",
            "\n\nreplaced in May; see {{ ticket }}\n-----BEGIN PGP MESSAGE-----\n");

    enum Generator {
        PASS(true),
        KEEPASS(true),
        DJANGO(true),
        BITWARDEN(true),
        ANSIBLE(true),
        ALPHANUMERIC(false),
        LOWER_CASE(false),
        HEX(false),
        BASE64(false),
        BASE64_URL(false),
        WEBHOOK(false),
        RANDOM_UUID(false),
        PIN(false),
        DICEWARE(false);

        final boolean punctuated;

        Generator(boolean punctuated) {
            this.punctuated = punctuated;
        }
    }

    private final Random random = new Random(Long.getLong("trestle.seed", 1));

    private String next(Generator generator) {
        byte[] bytes = new byte[random.nextInt(12, 33)];
        random.nextBytes(bytes);
        return switch (generator) {
            case PASS -> from(PRINTABLE, 25);
            case KEEPASS -> from(PRINTABLE, bytes.length);
            case DJANGO -> from(LOWER + "0123456789!@#$%^&*(-_=+)", 50);
            case BITWARDEN -> from(ALPHANUMERIC + "!@#$%^&*", 14);
            case ANSIBLE -> from(ALPHANUMERIC + ".,:-_", 20);
            case ALPHANUMERIC -> from(ALPHANUMERIC, bytes.length - 4);
            case LOWER_CASE -> from(LOWER, bytes.length);
            case HEX -> HexFormat.of().formatHex(bytes);
            case BASE64 -> Base64.getEncoder().encodeToString(bytes);
            case BASE64_URL -> Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
            case WEBHOOK -> "whsec_" + Base64.getEncoder().encodeToString(bytes);
            case RANDOM_UUID -> new UUID(random.nextLong(), random.nextLong()).toString();
            case PIN -> from("0123456789", 6);
            case DICEWARE ->
                random.ints(random.nextInt(3, 8), 0, WORDS.size())
                        .mapToObj(WORDS::get)
                        .collect(Collectors.joining(from(" -_.,:/+", 1)));
        };
    }

    private String from(String alphabet, int length) {
        return random.ints(length, 0, alphabet.length())
                .mapToObj(index -> alphabet.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    private static SecretFileParser.Reading read(String text) throws ConsoleException {
        return SecretFileParser.read(text.getBytes(UTF_8), "password", "file");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    @Tag("selection")
    void aGeneratedPasswordIsReadExactly(Generator generator) throws ConsoleException {
        List<String> refused = new ArrayList<>();
        for (int i = 0; i < PASSWORDS; i++) {
            String password = next(generator);
            String file = password + NOTES.get(i % NOTES.size());
            SecretFileParser.Reading reading = read(file);
            assertEquals(password, reading.secret());
            if (reading.objection() != null) {
                refused.add(password);
                assertEquals(password, read("# verbatim\n" + file).requireUnambiguous());
            }
        }
        System.out.println("measured: " + generator + ": " + refused.size() + " of " + PASSWORDS + " refused");
        assertTrue(refused.size() <= (generator.punctuated ? PASSWORDS / 5000 : 0), refused::toString);
    }

    @ParameterizedTest
    @EnumSource
    void theOutputOfAToolAroundAGeneratedPasswordIsAmbiguous(Generator generator) throws ConsoleException {
        for (int i = 0; i < 100; i++) {
            String password = next(generator);
            for (String form : List.of(
                    "ADMIN_PASSWORD=%s",
                    "export SMTP_PW='%s'",
                    "password: %s",
                    "{\"value\":\"%s\"}",
                    "[\"%s\"]",
                    "admin,%s",
                    "admin\t%s",
                    "Key      Value\npassword %s")) {
                assertNotNull(read(form.formatted(password)).objection(), form.formatted(password));
            }
        }
    }
}
