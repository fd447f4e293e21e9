package org.trestle.feature.upload;

import java.math.BigInteger;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeParts;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.feature.SubdomainService;

/** Implements service discovery and slot requests of XEP-0363 at the {@code upload} subdomain of each local domain, and offers the {@link OwnFileCommands}. */
public final class UploadFeature implements Feature {
    private static final String NAMESPACE = Namespaces.HTTP_UPLOAD;

    private final NodeParts parts;

    public UploadFeature(NodeParts parts) {
        this.parts = parts;
    }

    private @Nullable UploadService offered() {
        UploadService uploads = parts.find(UploadService.class);
        return uploads != null && uploads.isOffered() ? uploads : null;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0363", "HTTP File Upload", "1.1.0");
    }

    @Override
    public void install(FeatureContext context) {
        SubdomainService.install(
                context,
                "upload",
                NAMESPACE,
                true,
                () -> describe(offered()),
                (request, owner) -> requestSlot(
                        offered(),
                        request,
                        owner,
                        owner instanceof DomainJid
                                ? LoginCredential.UNRECORDED
                                : context.services().credentialOf(request)));
        Supplier<@Nullable UploadService> uploads = () -> parts.find(UploadService.class);
        OwnFileCommands.create(context.services(), uploads).forEach(context::command);
        CredentialRevocations credentials =
                new CredentialRevocations(context.services().cluster().tables());
        context.privileges().onBehalfOfUser(NAMESPACE, request -> {
            Jid user = Objects.requireNonNull(request.iq().from());
            requestSlot(offered(), request, user, credentials.issue(user.toString(), ""));
        });
    }

    private static @Nullable DiscoInfo describe(@Nullable UploadService uploads) {
        return uploads == null
                ? null
                : new DiscoInfo(
                        List.of(new DiscoInfo.Identity("store", "file", "HTTP File Upload")),
                        Set.of(DiscoInfo.INFO, NAMESPACE),
                        List.of(DataForm.result(
                                NAMESPACE,
                                List.of(Field.result(
                                        "max-file-size", List.of(Long.toString(uploads.maxFileBytes())))))));
    }

    private static void requestSlot(
            @Nullable UploadService uploads, IqRequest request, Jid owner, @Nullable LoginCredential credential) {
        Element element = request.element();
        String filename = element.attribute("filename");
        String size = String.valueOf(element.attribute("size")).strip();
        if (uploads == null
                || credential == null
                || request.iq().type() != Iq.Type.GET
                || !element.is("request", NAMESPACE)) {
            request.refuse(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
        } else if (filename == null || filename.isEmpty() || !size.matches("\\+?0{0,20}[1-9][0-9]{0,30}")) {
            request.refuse(StanzaError.of(
                    StanzaError.Condition.BAD_REQUEST,
                    "a slot request needs a file name, and a size of at least one byte"));
        } else if (new BigInteger(size).compareTo(BigInteger.valueOf(uploads.maxFileBytes())) > 0) {
            request.refuse(tooLarge(uploads.maxFileBytes()));
        } else {
            uploads.reserve(owner, credential, filename, Long.parseLong(size), element.attribute("content-type"))
                    .whenComplete((slot, failure) -> {
                        if (failure == null) {
                            request.answer(element(slot));
                        } else {
                            request.refuse(SubdomainService.errorOf(failure));
                        }
                    });
        }
    }

    private static StanzaError tooLarge(long maxBytes) {
        return new StanzaError(
                StanzaError.Type.MODIFY,
                StanzaError.Condition.NOT_ACCEPTABLE,
                "the file is too large; the limit is " + maxBytes + " bytes",
                Element.of("file-too-large", NAMESPACE)
                        .child("max-file-size", Long.toString(maxBytes))
                        .build());
    }

    private static Element element(UploadService.Slot slot) {
        Element header = Element.of("header", NAMESPACE)
                .attribute("name", "Authorization")
                .text(slot.authorization())
                .build();
        return Element.of("slot", NAMESPACE)
                .child(Element.of("put", NAMESPACE)
                        .attribute("url", slot.url())
                        .child(header)
                        .build())
                .child(Element.of("get", NAMESPACE).attribute("url", slot.url()).build())
                .build();
    }
}
