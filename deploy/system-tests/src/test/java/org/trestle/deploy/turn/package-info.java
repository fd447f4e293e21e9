/** Tests of the TURN relay with real clients. */
@NullMarked
package org.trestle.deploy.turn;

import org.jspecify.annotations.NullMarked;
