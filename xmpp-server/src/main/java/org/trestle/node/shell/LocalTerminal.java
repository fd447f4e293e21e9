package org.trestle.node.shell;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** The operator's terminal for a command that runs without a node. */
public record LocalTerminal(OutputStream shown, OutputStream beside) implements Terminal {

    @Override
    public void out(String text) throws IOException {
        shown.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void err(String text) throws IOException {
        beside.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        return own(() -> OwnFiles.read(name));
    }

    @Override
    public InputStream open(String name) throws IOException, ConsoleException {
        return name.equals("-") ? Terminal.super.open(name) : Pieces.of(from -> own(() -> OwnFiles.piece(name, from)));
    }

    @Override
    public String secret(String prompt) throws ConsoleException {
        return new String(own(() -> ConsoleClient.ask(prompt)), StandardCharsets.UTF_8);
    }

    private interface Own {
        byte[] get() throws Refusal;
    }

    private static byte[] own(Own what) throws ConsoleException {
        try {
            return what.get();
        } catch (Refusal refusal) {
            throw new ConsoleException(String.valueOf(refusal.getMessage()), refusal);
        }
    }
}
