package org.trestle.xmpp.stream;

/** Observes when the stanzas of a stream are written to the socket. Called on the stream's event loop. */
public interface StanzaWrittenListener {

    /** Reports the number of stanzas written to the socket since the stream began. The count wraps around. */
    void written(int stanzas);

    /** Reports that the connection has closed, so that no more stanzas will be written. */
    void connectionClosed();
}
