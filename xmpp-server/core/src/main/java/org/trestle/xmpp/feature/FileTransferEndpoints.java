package org.trestle.xmpp.feature;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * The node's endpoints for file transfer: HTTP upload (XEP-0363) and the SOCKS5 proxy (XEP-0065). A stage that fails with
 * {@link StanzaErrorException} carries the error for the client. Thread-safe.
 */
public interface FileTransferEndpoints {
    /** The permission to upload one file. The PUT request must carry {@code authorization} in the header of that name. */
    record Slot(String url, String authorization) {}

    /** The address at which clients reach the SOCKS5 proxy. */
    record StreamHost(String host, int port) {}

    /** The upload service. */
    interface Uploads {
        /** The namespace of XEP-0363. */
        String NAMESPACE = "urn:xmpp:http:upload:0";

        long maxFileBytes();

        /**
         * Reserves space for a file that is no larger than {@link #maxFileBytes}. The slot ends with the credential.
         *
         * @param owner the bare JID of an account, or the domain of a gateway
         */
        CompletionStage<Slot> reserve(
                Jid owner, LoginCredential credential, String filename, long size, @Nullable String contentType);
    }

    /** The SOCKS5 proxy. */
    interface Bytestreams {
        /** @param outside whether the client is connected through an edge proxy in the DMZ */
        StreamHost address(boolean outside);

        /**
         * Activates a bytestream: starts relaying between the two SOCKS5 connections that presented this hash, even if  they are on different nodes.
         *
         * @param logins the logins of the local parties. The transfer ends when one of them is revoked.
         */
        CompletionStage<Void> activate(String hash, BareJid account, List<Login> logins);
    }

    /** Returns the upload service, or null while it is not offered. */
    default @Nullable Uploads uploads() {
        return null;
    }

    /** Returns the proxy, or null while it is not offered. */
    default @Nullable Bytestreams bytestreams() {
        return null;
    }

    /** Returns the HTTPS origin for links that the users of a domain pass on, or null if HTTPS is off. */
    default @Nullable String linkOrigin(String domain) {
        return null;
    }

    /** An implementation that offers neither HTTP upload nor the SOCKS5 proxy. */
    FileTransferEndpoints NONE = new FileTransferEndpoints() {};

    /** The login of a party to a transfer. {@code account} is its bare JID. */
    record Login(String account, LoginCredential credential) {}
}
