/** The libraries and services that allowances recognize. A table must have exactly a library's columns, under any name. */

import type { Change } from '../outcome.ts';

interface LibraryTable {
  readonly library: string;
  readonly columns: readonly string[];
}

export const sessionStores: readonly LibraryTable[] = [
  { library: 'Django', columns: ['session_key', 'session_data', 'expire_date'] },
  { library: 'Rails', columns: ['id', 'user_id', 'ip_address', 'user_agent', 'created_at', 'updated_at'] },
  { library: 'activerecord-session_store', columns: ['id', 'session_id', 'data', 'created_at', 'updated_at'] },
  { library: 'Laravel', columns: ['id', 'user_id', 'ip_address', 'user_agent', 'payload', 'last_activity'] },
  { library: 'connect-pg-simple', columns: ['sid', 'sess', 'expire'] },
];

export const rateLimiters: readonly LibraryTable[] = [
  { library: 'rate-limiter-flexible', columns: ['key', 'points', 'expire'] },
  { library: 'Better Auth', columns: ['id', 'key', 'count', 'lastRequest'] },
];

export function hasSchemaOf(tables: readonly LibraryTable[], { before, after }: Change): boolean {
  const own = Object.keys(after ?? before ?? {});
  return tables.some(({ columns }) => columns.length === own.length && columns.every((name) => own.includes(name)));
}

/** The calls with which public services send mail, in the notation of a target's `notifications`. */
export const mailServices: Readonly<Record<string, readonly string[]>> = {
  'Amazon SES': ['POST email.*.amazonaws.com/v2/email/outbound-emails'],
  Brevo: ['POST api.brevo.com/v3/smtp/email'],
  Mailgun: ['POST api.mailgun.net/v3/:domain/messages', 'POST api.eu.mailgun.net/v3/:domain/messages'],
  Postmark: ['POST api.postmarkapp.com/email', 'POST api.postmarkapp.com/email/withTemplate'],
  Resend: ['POST api.resend.com/emails'],
  SendGrid: ['POST api.sendgrid.com/v3/mail/send'],
};

/** The time and the signature that a library appends to a stored value. The content before them is still compared. */
export const timedSignatures: Readonly<Record<string, RegExp>> = {
  Django: /:[\da-zA-Z]{6}:[\w-]{43}$/,
};
