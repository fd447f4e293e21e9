package org.trestle.migration.xep0227;

import java.io.IOException;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.ScramCredentials;
import org.trestle.migration.source.TrackedElement;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the credentials and the status of one user (XEP-0227 4.2 and 4.3). */
final class Xep0227AccountReader {
    /** Prosody writes the remaining fields of an account as attributes in this namespace. */
    private static final String PROSODY = "http://prosody.im/protocol/extended-xep0227";

    /** Older versions of ejabberd write SCRAM keys into the password attribute, after this prefix. */
    private static final String EJABBERD_SCRAM_PREFIX = "scram:";

    private static final int MAX_KEYS_PER_USER = 16;

    private final XmlFile file;
    private final ImportSink sink;
    private final ImportedAccount account;
    private int keys;

    Xep0227AccountReader(XmlFile file, BareJid jid, ImportSink sink) {
        this.file = file;
        this.sink = sink;
        this.account = new ImportedAccount(jid);
    }

    /** Reads the current child of the user's element, if it concerns the account itself. */
    void readChild() throws IOException, ConsoleException {
        Element tag = file.tag();
        if (tag.is("scram-credentials", Xep0227Source.SCRAM)) {
            readKey(account::addKey);
        } else if (tag.is("alternate-credentials", Xep0227Source.EXTENSION)) {
            readKey(account::addAlternateKey);
        } else if (tag.is("administrator", Xep0227Source.EXTENSION)) {
            account.makeAdmin();
        } else if (tag.namespace().equals(Xep0227Source.EXTENSION)
                && !tag.name().equals(Xep0227Source.OWN_ROSTER)) {
            account.markUnknownSettings();
        } else if (tag.is("query", "jabber:iq:private")) {
            for (int query = file.depth(); file.nextChild(query); ) {
                if (file.tag().namespace().equals(ImportXmlElements.EJABBERD_BAN)
                        && ImportXmlElements.isBan(file.element())) {
                    account.disable();
                }
            }
        }
    }

    private void readKey(Consumer<ScramKey> target) throws IOException, ConsoleException {
        if (++keys > MAX_KEYS_PER_USER) {
            throw file.damaged("a user has more than " + MAX_KEYS_PER_USER + " SCRAM credentials");
        }
        TrackedElement credentials = new TrackedElement(file.element());
        Function<String, String> value = name ->
                credentials.requiredChild(name, Xep0227Source.SCRAM).text().strip();
        sink.consume(Xep0227Source.KIND, () -> "the password of " + account.jid(), credentials, () -> {
            ScramKey key = ScramCredentials.ofBase64(
                    value.apply("salt"),
                    Long.parseLong(value.apply("iter-count")),
                    value.apply("stored-key"),
                    value.apply("server-key"));
            target.accept(ScramCredentials.requireHash(
                    key, credentials.attributeOr("mechanism", key.hash().mechanism())));
        });
    }

    /** Reads the attributes of the user's start tag, and passes the account to the sink. */
    void finish(TrackedElement user) throws ConsoleException {
        sink.consume(Xep0227Source.KIND, account.jid()::toString, user, () -> {
            user.attribute("name");
            user.leaveOut("created", "updated", "disabled_meta");
            String disabled = user.attribute("disabled", PROSODY);
            if (user.is("user", Xep0227Source.EXTENSION) || (disabled != null && !disabled.equals("false"))) {
                account.disable();
            }
            sink.attempt(() -> "the password of " + account.jid(), () -> setPassword(user.attributeOr("password", "")));
            if (user.hasUnreadExcept(Set.of())) {
                account.markUnknownSettings();
            }
            sink.account(account);
        });
    }

    /** ejabberd's form is {@code scram:[HASH,]STORED-KEY,SERVER-KEY,SALT,ITERATIONS}. */
    private void setPassword(String password) {
        if (!password.startsWith(EJABBERD_SCRAM_PREFIX)) {
            account.setPassword(password);
            return;
        }
        String[] parts = password.substring(EJABBERD_SCRAM_PREFIX.length()).split(",", -1);
        int start = parts.length - 4;
        if (start < 0 || start > 1 || !parts[start + 3].matches("[0-9]{1,9}")) {
            throw new IllegalArgumentException("it is neither in plain text nor a SCRAM key");
        }
        ScramKey key = ScramCredentials.ofBase64(
                parts[start + 2], Long.parseLong(parts[start + 3]), parts[start], parts[start + 1]);
        account.addKey(ScramCredentials.requireHash(key, start == 0 ? "sha" : parts[0]));
    }
}
