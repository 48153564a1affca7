//! A correct and a faulty version of each operation.
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::sync::Mutex;

pub fn take_ticket(next: &AtomicU32) {
    next.fetch_add(1, SeqCst);
}

pub fn take_ticket_in_two_steps(next: &AtomicU32) {
    let ticket = next.load(SeqCst);
    next.store(ticket + 1, SeqCst);
}

pub fn swap(first: &Mutex<u32>, second: &Mutex<u32>) {
    let mut one = first.lock().unwrap();
    let mut other = second.lock().unwrap();
    std::mem::swap(&mut *one, &mut *other);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn together(first: impl FnOnce() + Send, second: impl FnOnce() + Send) {
        std::thread::scope(|scope| {
            scope.spawn(first);
            scope.spawn(second);
        });
    }

    fn take_two(take: fn(&AtomicU32)) {
        let next = AtomicU32::new(0);
        together(|| take(&next), || take(&next));
        assert_eq!(next.into_inner(), 2);
    }

    #[test]
    fn correct_tickets() {
        take_two(take_ticket);
    }

    #[test]
    fn correct_swaps() {
        let (a, b) = (Mutex::new(1), Mutex::new(2));
        together(|| swap(&a, &b), || swap(&a, &b));
    }

    #[test]
    fn faulty_tickets() {
        take_two(take_ticket_in_two_steps);
    }

    #[test]
    fn faulty_swaps() {
        let (a, b) = (Mutex::new(1), Mutex::new(2));
        together(|| swap(&a, &b), || swap(&b, &a));
    }

    #[test]
    #[ignore]
    fn ignored() {}
}
