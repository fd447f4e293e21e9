/**
 * The interfaces that a feature (the implementation of a XEP) implements and uses, and the dispatch of the requests
 * that are addressed to the server or to an account. The features themselves are below {@code org.trestle.feature}.
 */
@NullMarked
package org.trestle.xmpp.feature;

import org.jspecify.annotations.NullMarked;
