package org.trestle.xmpp.stream.c2s;

import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.scram.ScramUpgrade;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.StreamLifecycleHandler;

/** Runs the upgrade tasks of a SASL2 login one after another (XEP-0480, XEP-0388 2.6.3). Confined to the stream's event loop. */
final class SaslUpgradeTaskRunner {
    private static final String SCRAM = "urn:xmpp:scram-upgrade:0";

    private final StreamLifecycleHandler stream;
    private final Deque<ScramUpgrade> tasks;
    private final Runnable finished;
    private boolean saltSent;

    /** @param finished continues the login after the last task */
    SaslUpgradeTaskRunner(StreamLifecycleHandler stream, List<ScramUpgrade> tasks, Runnable finished) {
        this.stream = stream;
        this.tasks = new ArrayDeque<>(tasks);
        this.finished = finished;
    }

    /** Asks the client to perform the next task. {@code additionalData} is the mechanism's final message, or empty. */
    void proposeNext(byte[] additionalData) {
        saltSent = false;
        if (tasks.isEmpty()) {
            finished.run();
            return;
        }
        Element.Builder proposal = Element.of("continue", Sasl2Request.NAMESPACE);
        if (additionalData.length > 0) {
            proposal.child("additional-data", Base64.getEncoder().encodeToString(additionalData));
        }
        stream.sendXml(proposal.child(Element.of("tasks", Sasl2Request.NAMESPACE)
                        .child("task", tasks.element().name())
                        .build())
                .build()
                .toString());
    }

    /** Handles the client's next element. Returns false if it is not the expected one. */
    boolean handle(Element element) {
        ScramUpgrade task = tasks.element();
        if (!saltSent) {
            saltSent = element.name().equals("next") && task.name().equals(element.attribute("task"));
            if (saltSent) {
                Element salt = Element.of("salt", SCRAM)
                        .attribute("iterations", Integer.toString(task.iterations()))
                        .text(Base64.getEncoder().encodeToString(task.salt()))
                        .build();
                stream.sendXml(Element.of("task-data", Sasl2Request.NAMESPACE)
                        .child(salt)
                        .build()
                        .toString());
            }
            return saltSent;
        }
        Element hash = element.name().equals("task-data") ? element.child("hash", SCRAM) : null;
        byte[] saltedPassword =
                hash == null ? null : SaslFeature.decode(hash.text().strip());
        CompletionStage<Void> stored = saltedPassword == null ? null : task.store(saltedPassword);
        if (stored == null) {
            return false;
        }
        tasks.remove();
        // Continue even if the new key could not be stored. This login does not need it, and the next login is offered
        // the upgrade again.
        stream.await(stored, (done, failure) -> proposeNext(new byte[0]));
        return true;
    }
}
