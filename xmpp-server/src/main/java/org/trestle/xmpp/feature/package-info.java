/**
 * Defines the interfaces that a feature (the implementation of a XEP) implements and uses, and dispatches the requests
 * that are addressed to the server or to an account. Each feature has its own subpackage and is registered by one line
 * in the server's list of features. Features never import each other. This package imports {@code route} and the lower
 * layers.
 */
@NullMarked
package org.trestle.xmpp.feature;

import org.jspecify.annotations.NullMarked;
