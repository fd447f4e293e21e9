package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.sshd.client.channel.ChannelShell;
import org.apache.sshd.client.session.ClientSession;

/** Types at the SSH prompt and reads the screen. */
final class SshPromptClient implements AutoCloseable {
    /** Matches control sequences that only move the cursor or configure the keyboard. */
    private static final Pattern CONTROLS = Pattern.compile("\u001b(\\[[?0-9;]*[A-Za-z]|[=>])|\r|\u0007");

    private final String prompt;
    private final ChannelShell channel;
    private final StringBuffer shown = new StringBuffer();
    private int read;

    SshPromptClient(ClientSession session, String node) throws IOException {
        this(session, node + "> ", true);
    }

    /** Opens a shell for an account that may not get a prompt. */
    SshPromptClient(ClientSession session) throws IOException {
        this(session, "", false);
    }

    private SshPromptClient(ClientSession session, String prompt, boolean prompted) throws IOException {
        this.prompt = prompt;
        channel = session.createShellChannel();
        channel.setPtyType("xterm");
        channel.setPtyColumns(100);
        channel.setPtyLines(40);
        channel.setOut(new OutputStream() {
            @Override
            public void write(int octet) {
                write(new byte[] {(byte) octet}, 0, 1);
            }

            @Override
            public void write(byte[] octets, int from, int length) {
                shown.append(new String(octets, from, length, StandardCharsets.UTF_8));
            }
        });
        channel.open().verify(SshConsoleFixture.TIMEOUT);
        if (prompted) {
            until(prompt);
        }
    }

    boolean isClosed() {
        return channel.isClosed();
    }

    /** Returns the output from where the last call ended to the end of {@code text}. */
    String until(String text) {
        int from = read;
        SshConsoleFixture.until(
                "\"" + text + "\" in:\n" + seen(from), () -> seen(from).contains(text));
        String all = seen(from);
        String found = all.substring(0, all.indexOf(text) + text.length());
        read += found.length();
        return found;
    }

    private String seen(int from) {
        Matcher controls = CONTROLS.matcher(shown.toString());
        return controls.replaceAll("").substring(from);
    }

    void press(String keys) throws IOException {
        OutputStream keyboard = channel.getInvertedIn();
        keyboard.write(keys.getBytes(StandardCharsets.UTF_8));
        keyboard.flush();
    }

    /** Enters a line and returns the output up to the next prompt. */
    String type(String line, String... answers) throws IOException {
        press(line + "\r");
        until(line + "\n");
        for (String answer : answers) {
            until(": ");
            press(answer + "\r");
        }
        String output = until(prompt);
        return output.substring(0, output.length() - prompt.length()).strip();
    }

    /** Enters a command that must succeed. */
    String done(String line, String... answers) throws IOException {
        String output = type(line, answers);
        assertTrue(!output.contains("FAILURE"), line + "\n" + output);
        return output;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
