// A mail server on loopback, and the messages that it has received.

import jsQR from "jsqr";
import { simpleParser } from "mailparser";
import { PNG } from "pngjs";
import { SMTPServer } from "smtp-server";
import { until } from "../demo.mjs";

export class Mailbox {
  messages = [];

  static async start() {
    const mailbox = new Mailbox();
    mailbox.server = new SMTPServer({
      authOptional: true,
      disabledCommands: ["STARTTLS"],
      disableReverseLookup: true,
      closeTimeout: 100,
      onData: (stream, session, done) =>
        simpleParser(stream, { skipImageLinks: true }).then((mail) => {
          for (const { address } of session.envelope.rcptTo) mailbox.messages.push(new Message(address, mail));
          done();
        }, done),
    });
    // A gateway that is killed while it sends resets its connection.
    mailbox.server.on("error", () => {});
    await new Promise((resolve) => mailbox.server.listen(0, "127.0.0.1", resolve));
    mailbox.port = mailbox.server.server.address().port;
    return mailbox;
  }

  stop() {
    return new Promise((resolve) => this.server.close(resolve));
  }

  all(to, subject = /./) {
    return this.messages.filter((message) => message.to === to && subject.test(message.subject));
  }

  // Waits for a message that nobody has read yet.
  async read(to, subject, time) {
    const message = await until(`${to} has a message ${subject}`, async () => this.all(to, subject).find((one) => !one.isRead), time);
    message.isRead = true;
    return message;
  }
}

class Message {
  constructor(to, mail) {
    Object.assign(this, { to, subject: mail.subject, text: mail.text, html: mail.html, attachments: mail.attachments });
  }

  get link() {
    return this.text.match(/https?:\/\/\S+/)[0];
  }

  // The calendar entry, with unfolded lines.
  get calendar() {
    return this.attachments.find((part) => part.contentType === "text/calendar").content.toString().replaceAll(/\r\n[ \t]/g, "");
  }

  get qrCode() {
    return readQrCode(this.attachments.find((part) => part.contentType === "image/png").content);
  }
}

export function readQrCode(picture) {
  const { data, width, height } = PNG.sync.read(picture);
  return jsQR(new Uint8ClampedArray(data), width, height).data;
}
