//! The two ends of podpings: a front as podping.cloud is one, and a writer for it.
//!
//! `podping_capnp.rs` is made of the example's schema, as `plexo_message_capnp.rs` is of its own:
//! `capnp compile -orust:test/services/interop/peers/rust/src --src-prefix=examples/podping
//! examples/podping/podping.capnp`.

use std::error::Error;

use capnp::message::{AllocationStrategy, Builder, HeapAllocator, ReaderOptions};
use capnp::serialize;
use serde_json::{json, Value};

use crate::envelope::{Message, Segments};
use crate::exchange::{say, serve};
use crate::link::Link;
use crate::podping_capnp::{podping_hive_transaction, podping_write, podping_write_error};
use crate::podping_capnp::{Medium, Reason};
use crate::Outcome;

const NAMESPACE: &str = "org.podcastindex.podping.hivewriter";

/// Writes what it is told. Whatever comes that is no error it takes for a transaction, and it ends with
/// an error on bytes that are none: so does podping.cloud.
pub fn front(url: &str) -> Outcome {
    let link = Link::open(url, "")?;
    serve(
        &link,
        |Message { topic, payload }| {
            let reader = serialize::read_message(&mut &payload[..], ReaderOptions::new())?;
            if topic == topic_of("PodpingWriteError") {
                let error = reader.get_root::<podping_write_error::Reader>()?;
                let write = line_of(error.get_podping_write()?)?;
                say(json!({ "event": "arrived", "value": { "refused": write } }));
                return Ok(());
            }
            let transaction = reader.get_root::<podping_hive_transaction::Reader>()?;
            if transaction.get_hive_tx_id()?.is_empty() {
                return Err(format!("{topic} is no transaction").into());
            }
            for podping in transaction.get_podpings()? {
                let (medium, reason) = (podping.get_medium()? as u16, podping.get_reason()? as u16);
                for iri in podping.get_iris()? {
                    let write = json!({ "medium": medium, "reason": reason, "iri": iri?.to_str()? });
                    say(json!({ "event": "arrived", "value": { "announced": write } }));
                }
            }
            Ok(())
        },
        |command: Value| {
            let write = &command["write"];
            let mut message = new_message();
            let mut root = message.init_root::<podping_write::Builder>();
            root.set_medium(Medium::try_from(number_of(&write["medium"])?)?);
            root.set_reason(Reason::try_from(number_of(&write["reason"])?)?);
            root.set_iri(write["iri"].as_str().ok_or("an IRI is text")?);
            send(&link, "PodpingWrite", &message)
        },
    )
}

/// Refuses an IRI with a space in it, and announces each other one in a transaction of its own.
pub fn writer(url: &str) -> Outcome {
    let link = Link::open(url, "")?;
    serve(
        &link,
        |Message { payload, .. }| {
            let reader = serialize::read_message(&mut &payload[..], ReaderOptions::new())?;
            let write = reader.get_root::<podping_write::Reader>()?;
            say(json!({ "event": "arrived", "value": line_of(write)? }));
            let mut message = new_message();
            if write.get_iri()?.to_str()?.contains(' ') {
                let mut error = message.init_root::<podping_write_error::Builder>();
                error.set_podping_write(write)?;
                return send(&link, "PodpingWriteError", &message);
            }
            let mut transaction = message.init_root::<podping_hive_transaction::Builder>();
            transaction.set_hive_tx_id("0123456789abcdef0123456789abcdef01234567");
            transaction.set_hive_block_num(80_000_000);
            let mut podping = transaction.init_podpings(1).get(0);
            podping.set_medium(write.get_medium()?);
            podping.set_reason(write.get_reason()?);
            podping.set_session_id(u64::MAX);
            podping.init_iris(1).set(0, write.get_iri()?);
            send(&link, "PodpingHiveTransaction", &message)
        },
        |command: Value| Err(format!("a writer is told nothing, but was: {command}").into()),
    )
}

fn topic_of(name: &str) -> String {
    format!("{NAMESPACE}.{name}.capnp")
}

/// One that gets a segment for nearly each part: a reader has to take it, as long messages of this
/// library have several.
fn new_message() -> Builder<HeapAllocator> {
    let allocator = HeapAllocator::new()
        .first_segment_words(1)
        .allocation_strategy(AllocationStrategy::FixedSize);
    Builder::new(allocator)
}

fn send(link: &Link, name: &str, message: &Builder<HeapAllocator>) -> Outcome {
    let payload = serialize::write_message_to_words(message);
    let topic = topic_of(name);
    Ok(link.send(Message { topic, payload }, Segments::One)?)
}

fn line_of(write: podping_write::Reader) -> Result<Value, Box<dyn Error>> {
    Ok(json!({
        "medium": write.get_medium()? as u16,
        "reason": write.get_reason()? as u16,
        "iri": write.get_iri()?.to_str()?,
    }))
}

fn number_of(value: &Value) -> Result<u16, Box<dyn Error>> {
    Ok(value.as_u64().ok_or("an enum is a number")?.try_into()?)
}
