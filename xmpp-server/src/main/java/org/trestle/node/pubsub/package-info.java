/** The commands with which an operator inspects and deletes publish-subscribe nodes. */
@NullMarked
package org.trestle.node.pubsub;

import org.jspecify.annotations.NullMarked;
