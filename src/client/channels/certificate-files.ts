/**
 * The certificate files of a client. They are read again and again, so that renewed ones need no restart. Files that cannot be
 * used change nothing, because whoever renews them may not have written all of them yet.
 */
import { experimental } from "@grpc/grpc-js";
import { identityProblem, isCertificate, separateBlocks } from "../../wire/index.js";

/** Null: a file could not be read. */
type Listener<Update> = (update: Update | null) => void;

/** Tells gRPC what was read last and can be used. */
class UsableUpdates<Update> {
  readonly #usable: (update: Update) => Update | undefined;
  readonly #tellers = new Map<Listener<Update>, Listener<Update>>();
  #last: Update | undefined;

  /** @param usable the update as TLS can use it; undefined if it cannot */
  constructor(usable: (update: Update) => Update | undefined) {
    this.#usable = usable;
  }

  /** What has to listen in place of `listener`. */
  tellerOf(listener: Listener<Update>): Listener<Update> {
    const teller: Listener<Update> = (update) => {
      this.#last = (update && this.#usable(update)) ?? this.#last;
      // Connections wait until something is told. Where nothing could ever be used, they have to fail instead.
      listener(this.#last ?? update);
    };
    this.#tellers.set(listener, teller);
    return teller;
  }

  /** What listens in place of `listener`, and is to do so no more. */
  forget(listener: Listener<Update>): Listener<Update> {
    const teller = this.#tellers.get(listener) ?? listener;
    this.#tellers.delete(listener);
    return teller;
  }
}

export class CertificateFiles extends experimental.FileWatcherCertificateProvider {
  readonly #authorities = new UsableUpdates(usableAuthorities);
  readonly #identities = new UsableUpdates(usableIdentity);

  override addCaCertificateListener(listener: experimental.CaCertificateUpdateListener): void {
    super.addCaCertificateListener(this.#authorities.tellerOf(listener));
  }

  override removeCaCertificateListener(listener: experimental.CaCertificateUpdateListener): void {
    super.removeCaCertificateListener(this.#authorities.forget(listener));
  }

  override addIdentityCertificateListener(listener: experimental.IdentityCertificateUpdateListener): void {
    super.addIdentityCertificateListener(this.#identities.tellerOf(listener));
  }

  override removeIdentityCertificateListener(listener: experimental.IdentityCertificateUpdateListener): void {
    super.removeIdentityCertificateListener(this.#identities.forget(listener));
  }
}

/** The file may have been joined of several without line ends. */
function usableAuthorities(
  update: experimental.CaCertificateUpdate,
): experimental.CaCertificateUpdate | undefined {
  const caCertificate = separateBlocks(update.caCertificate);
  return isCertificate(caCertificate) ? { caCertificate } : undefined;
}

function usableIdentity(
  update: experimental.IdentityCertificateUpdate,
): experimental.IdentityCertificateUpdate | undefined {
  const problem = identityProblem(update.certificate, update.privateKey, ["tls.certFile", "tls.keyFile"]);
  return problem === undefined ? update : undefined;
}
